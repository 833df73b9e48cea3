/** The form of a sample's fault check, and the assertions that the samples of an order share. */

import { expect } from "vitest";
import type { FaultTools, TestWorld } from "../../../../src/integrations/testing/index.ts";
import type { FakeProvider } from "./fake-provider.ts";

export interface SampleTools extends FaultTools {
  readonly world: TestWorld;
  /** Creates a provider, as a service. */
  readonly provider: (name: string) => FakeProvider;
  /** `runSample` in this world. */
  readonly run: <Declared>(code: string, fakes?: object) => Promise<Declared>;
  readonly path: string;
}

export interface SampleCheck {
  /** The page or example. */
  readonly path: string;
  readonly claim: string;
  /** Set if the sample's effects go to something other than a `provider`. */
  readonly hasOwnFakes?: true;
  readonly scenario: (tools: SampleTools) => Promise<void>;
}

/** Creates the providers of one order, which must be paid if and only if it has shipped, even after a cancellation. */
export function orderProviders({ provider, atEnd }: SampleTools) {
  const [charges, parcels] = [provider("charges"), provider("parcels")];
  atEnd(() => expect(charges.size, "paid if and only if shipped").toBe(parcels.size));
  const expectShipped = () => expect([charges.size, parcels.size], "charges and parcels").toEqual([1, 1]);
  return { charges, parcels, expectShipped };
}
