import { packageVersion } from '../../src/base/platform/version.ts';
import type { Provenance } from '../../src/contract/provenance.ts';

/** For tests that build a `SummaryRecord` without a `Reading`. */
export const PROVENANCE: Provenance = { version: '1.2.3', files: [{ name: 'a.pcap', bytes: 640 }], filter: null };

/** Replaces our own version, so that golden files don't change with each release. A client's software may have the same version. */
export function withVersionPlaceholder(output: string): string {
  return output
    .replace(`"version":"${packageVersion()}","files"`, '"version":"VERSION","files"')
    .replace(`kafka-dissect ${packageVersion()}`, 'kafka-dissect VERSION');
}
