/** A browser has no pipes, which are all that needs a temporary file. */
export const TemporaryFile = { create: () => null };
