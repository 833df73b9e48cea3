import { it } from "vitest";
import { useCluster } from "../../support/server/use-server.ts";
import { tourDashboard } from "../integration/operator/dashboard-tour.ts";

const cluster = useCluster({ hasReplicas: false });

it("serves every dashboard view and action from three primaries", () => tourDashboard(cluster().url));
