/** Cargo's target folder. */
export const TARGET_FOLDER: string;

/** The path of the built module. */
export const MODULE_PATH: string;
