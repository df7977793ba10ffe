// This folder computes the data of the `report` page from the model: findings, lanes (states over time, drawn as coloured bands) and chart
// series. The exchanges that are the evidence for the findings are collected in a second pass over the captures (`library/report.ts`).

import { sumOf } from '../../../base/collections.ts';
import { plain } from '../../../contract/message.ts';
import type { Chart, ClientProfile, Overview } from '../../../contract/overview.ts';
import { identityTexts, profileTitle, settingsText, unusualFirst } from '../../../contract/profile-words.ts';
import { MAX_PAGE_ROWS } from '../../../limits.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { PacketNames } from '../../instants.ts';
import { type Activity, OTHERS } from '../../model/activity.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Counter } from '../../model/series.ts';
import { pathFaults } from '../../rules/network/shared/path-faults.ts';
import { findingsIn } from '../findings.ts';
import { profileRows } from '../profiles/profiles.ts';
import { Axis } from './axis.ts';
import { brokerLanes, latencyChart } from './brokers.ts';
import { Canvas, type Label, OTHERS_LABEL, type OverviewOptions } from './canvas.ts';
import { configLanes, marksOf } from './changes.ts';
import { findingsOf } from './findings.ts';
import { bytesChart, networkLanes } from './network.ts';
import { lagChart, throughputChart, topicNames, topicTraffic } from './traffic.ts';

/** What the page of `report` shows. */
export function overviewOf(cluster: Cluster, activity: Activity, options: OverviewOptions): Overview {
  // The axis covers only the selected time window. Outside it, the charts would wrongly suggest that there was no traffic.
  const canvas = new Canvas(cluster, new Axis(options.scope.span), options);
  const found = findingsIn(options.scope, new PacketNames(options.captures));
  const findings = findingsOf(canvas, found);
  const harmful = new Set(found.flatMap(({ linked: { finding } }) => (finding.harm && finding.subjects) ?? []));
  for (const { severity, causedBy, subjects } of findings) if (severity === 'problem' || causedBy !== null) canvas.feature(subjects);
  const throughput = throughputChart(canvas);
  const describes = countChart(canvas, 'describes', activity.describesByClientId, (id) => canvas.label('client', id));
  const showsBytes = pathFaults(cluster).length > 0 || Boolean(cluster.capture.record?.connections.tls);
  return {
    edges: canvas.axis.millis,
    findings,
    marks: marksOf(canvas, findings),
    configs: configLanes(canvas),
    brokers: brokerLanes(canvas, activity),
    network: networkLanes(canvas, harmful),
    charts: [
      ...(showsBytes ? bytesChart(canvas) : []),
      ...throughput,
      ...countChart(canvas, 'errors', activity.errorsByCode, errorLabel),
      ...latencyChart(canvas, activity),
      ...lagChart(canvas),
      // If there is Produce or Fetch traffic, a chart of occasional DescribeConfigs requests would only distract.
      ...describes.filter((chart) => throughput.length === 0 || isBusy(chart)),
    ],
    topics: topicTraffic(canvas),
    clients: clientProfiles(canvas, options),
    topicNames: topicNames(canvas),
    omitted: canvas.omitted,
  };
}

function clientProfiles(canvas: Canvas, { scope, captures, showRow }: OverviewOptions): ClientProfile[] {
  const text = (words: string) => canvas.text(plain(words));
  return canvas
    .take(unusualFirst(profileRows(scope, new PacketNames(captures))), MAX_PAGE_ROWS, 'client')
    .map(showRow)
    .map((row) => ({
      title: text(profileTitle(row)),
      identity: text(identityTexts(row).join(', ')),
      lines: row.lines.map((line) => ({ ...line, text: text(line.text) })),
      settings: text(settingsText(row)),
    }));
}

function isBusy({ series }: Chart): boolean {
  return series.some(({ values }) => sumOf(values, (value) => value ?? 0) >= values.length);
}

function errorLabel(code: number): Label {
  const name = codeName(errorNames, code);
  return { name, subject: `error ${name}` };
}

function countChart<Key>(
  canvas: Canvas,
  kind: Chart['kind'],
  counters: Map<Key | typeof OTHERS, Counter>,
  labelOf: (key: Key) => Label,
): Chart[] {
  const candidates = Array.from(counters, ([key, counter]) => ({
    ...(key === OTHERS ? OTHERS_LABEL : labelOf(key)),
    weight: sumOf(counter.buckets(), ({ records }) => records),
    values: () => canvas.axis.sums([counter]),
  }));
  return canvas.chart(kind, candidates);
}
