/** Every client follows the same rules: the scenarios that run in the core. README.md explains them. */

import { runScenarios } from "./run-scenarios.ts";
import { SCENARIOS } from "./scenario-table.ts";

runScenarios(SCENARIOS.filter(({ isSlow }) => !isSlow));
