import test from 'ava';
import type { Segment } from '../../src/pipeline/net/segment.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { withRaisedVersions } from '../helpers/newer-versions.ts';
import { readAll } from '../helpers/read-all.ts';
import { sweep } from '../helpers/sweep.ts';
import { captureFrom, segmentsIn } from './rewritten.ts';

/** Each with APIs that it has in their newest known version. */
const RECORDINGS: Readonly<Record<string, readonly string[]>> = {
  'test/data/findings/two-pods-one-instance-id.pcap.gz': ['Produce', 'Fetch'],
  'test/data/findings/killed-and-one-packet-lost.pcap.gz': ['Produce', 'Fetch'],
  'test/data/cluster/acl-deleted.pcap.gz': ['DeleteAcls'],
  'captures/kafka4.1-java-sasl-plain-v4.pcap': ['SaslHandshake', 'SaslAuthenticate'],
  'captures/incident-max-message-bytes.pcap.gz': ['DescribeConfigs', 'IncrementalAlterConfigs'],
  'test/data/findings/kip848-began-at-the-end.pcap.gz': ['ConsumerGroupHeartbeat', 'Fetch'],
};

const views: Readonly<Record<string, (segments: readonly Segment[]) => readonly Segment[]>> = {
  whole: (segments) => segments,
  'joined in the middle': (segments) => segments.slice(Math.floor(segments.length / 3)),
};

async function resultsOf(segments: readonly Segment[]) {
  const capture = captureFrom(segments);
  const findings = (await findingsIn(capture)).map(({ code, severity, count, title }) => ({ code, severity, count, title }));
  const { exchanges } = await readAll(capture, { apis: 'all' });
  return {
    findings,
    bodies: exchanges.map(({ apiName, status, principal, request, response }) => ({ apiName, status, principal, request, response })),
    newerApis: new Set(exchanges.filter((each) => each.decodedAsVersion === each.apiVersion - 1).map(({ apiName }) => apiName)),
  };
}

for (const [path, apis] of sweep(Object.entries(RECORDINGS))) {
  test(`with raised versions, ${path} has the same findings and bodies`, async (t) => {
    const original = await segmentsIn(path);
    const raised = await withRaisedVersions(path, original);

    for (const [name, view] of Object.entries(views)) {
      const expected = await resultsOf(view(original));
      const actual = await resultsOf(view(raised));
      t.deepEqual(actual.findings, expected.findings, name);
      t.deepEqual(actual.bodies, expected.bodies, name);
      if (name === 'whole')
        t.deepEqual(
          apis.filter((api) => !actual.newerApis.has(api)),
          [],
        );
    }
  });
}
