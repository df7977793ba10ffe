// biome-ignore lint/style/noRestrictedImports: this module gives fast-check its seed
import fc from 'fast-check';

/** The seed of all property and fuzz tests. It is fixed unless `TEST_SEED` is set, so that a commit that passed once passes again. */
export const SEED = Number(process.env['TEST_SEED'] || 1);
if (!Number.isSafeInteger(SEED)) throw new Error('TEST_SEED must be an integer');

// AVA does not print the `cause` of an error, where fast-check would otherwise put the reason for a failure.
fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: SEED, includeErrorInReport: true });

export { fc };
