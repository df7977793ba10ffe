// This folder computes the data of the HTML report from the model: findings, lanes (states over time, drawn as coloured bands), chart
// series and the pages of `describe`. The exchanges that are the evidence for the findings are collected in a second pass over the captures (`library/report.ts`).

import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import { hostOf } from '../../../contract/address.ts';
import type { ProfileRow } from '../../../contract/profile-row.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import { codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { PacketNames } from '../../../request/instants.ts';
import { SECTION_ROWS } from '../../../wording/description.ts';
import { withoutNormalEnd } from '../../../wording/normal-end.ts';
import { sharedTraitTexts, unusualFirst } from '../../../wording/profiles.ts';
import type { Chart, ClientTraits, ReportAnalysis, ReportFailure } from '../../../wording/report.ts';
import { capturePoint } from '../../inference/capture-point.ts';
import { pathFaults } from '../../inference/network/path-faults.ts';
import { type Activity, OTHERS } from '../../model/activity.ts';
import type { Model } from '../../model/model.ts';
import type { Counter } from '../../model/series.ts';
import { findingsIn, foldedFindings } from '../findings.ts';
import { failureText, type OtherFailure, otherFailures } from '../other-failures.ts';
import { profileRows } from '../profiles/profiles.ts';
import { closeSection } from '../shared/close-section.ts';
import { headerSection } from '../shared/header-section.ts';
import { openConnectionsSection } from '../shared/open-connections-section.ts';
import { shareSection } from '../shared/share-section.ts';
import { Axis, millisOf } from './axis.ts';
import { brokerLanes, latencyChart } from './brokers.ts';
import { configLanes, findingsInLanes, marksOf } from './changes.ts';
import { OTHERS_LABEL, ReportContext, type ReportOptions } from './context.ts';
import { findingsOf } from './findings.ts';
import { groupLanes } from './groups.ts';
import type { Label } from './labels.ts';
import { linkedSection } from './linked-section.ts';
import { bytesChart, networkLanes } from './network.ts';
import { lagChart, throughputChart, topicNames, topicTraffic } from './traffic.ts';
import { measuredAt, unseenBands } from './unseen.ts';

/** What the HTML report shows. */
export function reportAnalysis(model: Model, activity: Activity, options: ReportOptions): ReportAnalysis {
  // The axis covers only the selected time window. Outside it, the charts would wrongly suggest that there was no traffic.
  const context = new ReportContext(model, new Axis(options.scope.span), options);
  const packets = new PacketNames(options.captures);
  const found = findingsIn(options.scope, packets);
  const folded = foldedFindings(found, options.scope, packets);
  const findings = findingsOf(context, folded);
  const harmful = new Set(found.flatMap(({ linked: { finding } }) => (finding.harm && finding.subjects) ?? []));
  context.feature(findings);
  const configs = configLanes(context);
  const listedIds = new Set<string | undefined>(findings.map(({ id }) => id));
  const listed = folded.filter(({ row }) => listedIds.has(row.id));
  const inLanes = findingsInLanes(context, listed, configs.drawn);
  const throughput = throughputChart(context);
  const describes = countChart(context, 'describes', activity.describesByClientId, (id) => context.label('client', id));
  const showsBytes = pathFaults(model).length > 0 || Boolean(model.capture.record?.connections.tls);
  return {
    capturedAt: capturePoint(model),
    edges: context.axis.millis,
    clockShiftsMs: model.capture.shiftsNanos.map((nanos) => nanos / 1e6),
    findings: findings.map((finding) => (inLanes.includes(finding.id) ? { ...finding, isInLane: true } : finding)),
    failures: context.take(otherFailures(options.scope, found), MAX_REPORT_ROWS, 'failure').map((each) => failureOf(context, each)),
    marks: marksOf(context, findings, configs.drawn),
    configs: configs.lanes,
    brokers: brokerLanes(context, activity),
    groups: groupLanes(context),
    network: networkLanes(context, harmful),
    measuredAt: measuredAt(context),
    unseen: unseenBands(context.unseen, context.axis),
    charts: [
      ...(showsBytes ? bytesChart(context) : []),
      ...throughput,
      ...countChart(context, 'errors', activity.errorsByCode, errorLabel),
      ...latencyChart(context, activity),
      ...lagChart(context),
      // If there is Produce or Fetch traffic, a chart of occasional DescribeConfigs requests would only distract.
      ...describes.filter((chart) => throughput.length === 0 || isBusy(chart)),
    ],
    load: linkedSection(shareSection(options.scope), context),
    openConnections: linkedSection(openConnectionsSection(options.scope), context),
    connections: [
      headerSection(options.scope, { maxRows: SECTION_ROWS, clock: options.clock }),
      closeSection(options.scope, SECTION_ROWS),
    ].map((section) => linkedSection(section, context)),
    topics: topicTraffic(context),
    clients: clientTraits(context, options),
    topicNames: topicNames(context),
    omitted: context.omitted,
  };
}

function failureOf(context: ReportContext, failure: OtherFailure): ReportFailure {
  const { first, last, error } = failure;
  const start = millisOf(first);
  const end = millisOf(last);
  return {
    text: context.linked(failureText(failure)),
    at: error && { capture: first.capture, number: first.number },
    span: start === null || end === null ? null : { start, end },
  };
}

function clientTraits(context: ReportContext, { scope, captures }: ReportOptions): ClientTraits[] {
  const { model, filter, matches } = scope;
  const chosen = [...model.clients.all()].filter((client) => filter === null || matches.clients.has(client));
  const byId = groupBy(chosen, ({ id }) => id);
  const labelOf = ({ clientId, client }: ProfileRow) =>
    clientId ? context.label('client', clientId) : context.label('host', hostOf(client));
  const rows = unusualFirst(profileRows(scope, new PacketNames(captures), MAX_REPORT_ROWS)).map(withoutNormalEnd);
  const bySubject = groupBy(rows, (row) => labelOf(row).subject);
  return [...bySubject.values()].slice(0, MAX_REPORT_ROWS).map((same) => {
    const [first] = same;
    const hostCount = first.clientId ? unique(byId.get(first.clientId) ?? [], ({ host }) => host).length : 1;
    return { ...labelOf(first), traits: sharedTraitTexts(same, hostCount) };
  });
}

function isBusy({ series }: Chart): boolean {
  return series.some(({ values }) => sumOf(values, (value) => value ?? 0) >= values.length);
}

function errorLabel(code: number): Label {
  const name = codeName(errorNames, code);
  return { name, subject: `error ${name}` };
}

function countChart<Key>(
  context: ReportContext,
  kind: Chart['kind'],
  counters: Map<Key | typeof OTHERS, Counter>,
  labelOf: (key: Key) => Label,
): Chart[] {
  const candidates = Array.from(counters, ([key, counter]) => ({
    ...(key === OTHERS ? OTHERS_LABEL : labelOf(key)),
    weight: sumOf(counter.buckets(), ({ records }) => records),
    values: () => context.counts([counter]),
  }));
  return context.chart(kind, candidates);
}
