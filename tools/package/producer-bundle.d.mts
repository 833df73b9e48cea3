/** The types of producer-bundle.mjs. */

export function bundleProducer(conditions: readonly string[], program?: string): Promise<string>;
