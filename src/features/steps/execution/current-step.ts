/** The step whose function is the caller. It has its own file to keep `RunningStep` out of producer bundles. */

import { type ContextSlot, createContextSlot } from "../../../core/engine/context-ports.ts";

export const currentStep: ContextSlot<{ readonly key: string }> = createContextSlot();
