import { it } from "vitest";
import { tempFolder } from "../../../support/temp-folder.ts";
import { tourDashboard } from "./dashboard-tour.ts";

it("serves every dashboard view and action from a folder that the application has open", { tags: "slow" }, async () => {
  const folder = tempFolder();
  await tourDashboard(`file:${folder}`);
});
