/** Puts the reason for a conditional skip in the test's title, where the report shows it. */

export function withReason(title: string, reason: string | false | undefined): string {
  return reason === undefined || reason === false ? title : `${title} (${reason})`;
}
