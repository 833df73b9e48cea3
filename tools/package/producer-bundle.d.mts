/** The types of producer-bundle.mjs. */

export function bundleProducer(conditions: readonly string[]): Promise<string>;
