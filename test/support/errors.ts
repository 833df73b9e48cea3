/** Throws errors and reads their codes. */

export function throwing(error: unknown = new Error("no")): () => never {
  return () => {
    throw error;
  };
}

export const codeOf = (error: unknown) => (error as { code?: string } | undefined)?.code;
