/** The browser lists encrypted connections, but doesn't decrypt them. */
export const canDecrypt: boolean = false;
