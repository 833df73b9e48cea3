/** A suite has measured everything, but missed its target. Its figures are saved, or only lucky runs would be. */
export const EXIT_MISSED_TARGET = 3;
