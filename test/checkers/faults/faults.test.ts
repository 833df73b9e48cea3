import { expect, it } from "vitest";
import { FAULTS, type Fault } from "./faults.ts";
import { sourcesWith } from "./plant.ts";

it.each(Object.keys(FAULTS) as Fault[])("the fault still fits the source: %s", (fault) => {
  expect([...sourcesWith(fault).keys()]).toEqual([...new Set(FAULTS[fault].map(([path]) => path))]);
});
