import { it } from "vitest";
import { tourDashboard } from "../integration/operator/dashboard-tour.ts";
import { useCluster } from "../server/use-server.ts";

const cluster = useCluster({ hasReplicas: false });

it("serves every dashboard view and action from three primaries", () => tourDashboard(cluster().url));
