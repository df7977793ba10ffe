// This folder computes the data of the HTML report from the model: findings, lanes (states over time, drawn as coloured bands), chart
// series and the pages of `describe`. The exchanges that are the evidence for the findings are collected in a second pass over the
// captures (`library/report.ts`).

import { groupBy, unique } from '../../../base/collections.ts';
import { hostOf } from '../../../base/text/endpoint.ts';
import type { ProfileRow } from '../../../contract/profile-row.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import { PacketNames } from '../../../request/instants.ts';
import { SECTION_ROWS } from '../../../wording/description.ts';
import { withoutNormalEnd } from '../../../wording/normal-end.ts';
import { sharedTraitTexts, unusualFirst } from '../../../wording/profiles.ts';
import type { ClientTraits, ReportAnalysis, ReportFailure } from '../../../wording/report.ts';
import { capturePoint } from '../../inference/capture/captured-broker-roles.ts';
import type { Model } from '../../model/model.ts';
import type { ChartActivity } from '../../model/traffic/activity.ts';
import { loadShareSection } from '../shared/brokers/load-section.ts';
import { profileRows } from '../shared/clients/profiles.ts';
import { closeSection } from '../shared/connections/close-section.ts';
import { headerSection } from '../shared/connections/header-section.ts';
import { openConnectionsSection } from '../shared/connections/open-connections-section.ts';
import type { RenderedFinding } from '../shared/findings/finding-rows.ts';
import { findingsIn, foldedFindings } from '../shared/findings/findings.ts';
import { failureText, type OtherFailure, otherFailures } from '../shared/findings/other-failures.ts';
import { Axis, millisOf } from './axis.ts';
import { brokerLanes } from './brokers.ts';
import { configLanes, findingsInLanes } from './config-lanes.ts';
import { ReportContext, type ReportOptions } from './context.ts';
import { findingsOf } from './findings.ts';
import { groupLanes } from './groups.ts';
import { linkedSection } from './linked-section.ts';
import { marksOf } from './marks.ts';
import { networkLanes } from './network.ts';
import { overviewCharts } from './overview-charts.ts';
import { topicNames, topicTraffic } from './traffic.ts';
import { measuredAt, unseenBands } from './unseen.ts';

/** What the HTML report shows. */
export function reportAnalysis(model: Model, activity: ChartActivity, options: ReportOptions): ReportAnalysis {
  const { scope, clock } = options;
  // The axis covers only the selected time window. Outside it, the charts would wrongly suggest that there was no traffic.
  const context = new ReportContext(model, new Axis(scope.span), options);
  const packets = new PacketNames(options.captures);

  // The findings must be computed first. Wherever the report has no room for everything, `context` prefers the brokers, topics and clients
  // that problems name.
  const unfolded = findingsIn(scope, packets);
  const folded = foldedFindings(unfolded, scope, packets);
  const findings = findingsOf(context, folded);
  context.featureSubjectsOf(findings);

  const configs = configLanes(context, unfolded);
  const idsInLanes = findingsInLanes(onlyListed(folded, findings), configs.drawn);

  return {
    capturedAt: capturePoint(model),
    edges: context.axis.millis,
    findings: findings.map((finding) => (idsInLanes.includes(finding.id) ? { ...finding, isInLane: true } : finding)),
    failures: context
      .takeAndCountOmitted(otherFailures(scope, unfolded), MAX_REPORT_ROWS, 'failure')
      .map((each) => failureOf(context, each)),
    marks: marksOf(context, findings, configs.drawn),
    configs: configs.lanes,
    brokers: brokerLanes(context, activity),
    groups: groupLanes(context),
    network: networkLanes(context, harmfulSubjects(unfolded)),
    measuredAt: measuredAt(context),
    unseen: unseenBands(context.unseenReasons, context.axis),
    charts: overviewCharts(context, activity),
    load: linkedSection(loadShareSection(scope), context),
    openConnections: linkedSection(openConnectionsSection(scope), context),
    connections: [
      linkedSection(headerSection(scope, { maxRows: SECTION_ROWS, clock }), context),
      linkedSection(closeSection(scope, SECTION_ROWS), context),
    ],
    topics: topicTraffic(context),
    clients: clientTraits(context, options),
    topicNames: topicNames(context),
    // The calls above have counted in `context` what they left out.
    omitted: context.omitted,
  };
}

function onlyListed(findings: readonly RenderedFinding[], listedInReport: ReportAnalysis['findings']): RenderedFinding[] {
  const listedIds = new Set(listedInReport.map(({ id }) => id));
  return findings.filter(({ row }) => listedIds.has(row.id));
}

/** The objects of the model, such as network faults, that harmful findings are about. The network lanes draw them in red. */
function harmfulSubjects(findings: readonly RenderedFinding[]) {
  const harmfulFindings = findings.map(({ linked }) => linked.finding).filter(({ harm }) => harm);
  return new Set(harmfulFindings.flatMap(({ subjects }) => subjects ?? []));
}

function failureOf(context: ReportContext, failure: OtherFailure): ReportFailure {
  const { first, last, error } = failure;
  const start = millisOf(first);
  const end = millisOf(last);
  return {
    text: context.linked(failureText(failure)),
    // A failure without `error` is a connection attempt, which has no exchange to refer to.
    at: error && { capture: first.capture, number: first.number },
    span: start === null || end === null ? null : { start, end },
  };
}

/** What is unusual about each client id, over all its hosts. A client without an id is listed under its host. */
function clientTraits(context: ReportContext, { scope, captures }: ReportOptions): ClientTraits[] {
  const { model, filter, matches } = scope;
  const matchingClients = [...model.clients.all()].filter((client) => filter === null || matches.clients.has(client));
  const clientsById = groupBy(matchingClients, ({ id }) => id);

  const labelOf = ({ clientId, client }: ProfileRow) =>
    clientId ? context.label('client', clientId) : context.label('host', hostOf(client));
  const allProfiles = unusualFirst(profileRows(scope, new PacketNames(captures), MAX_REPORT_ROWS)).map(withoutNormalEnd);
  const profilesByLabel = groupBy(allProfiles, (row) => labelOf(row).subject);

  return [...profilesByLabel.values()].slice(0, MAX_REPORT_ROWS).map((profiles) => {
    const [first] = profiles;
    const hostCount = first.clientId ? unique(clientsById.get(first.clientId) ?? [], ({ host }) => host).length : 1;
    return { ...labelOf(first), traits: sharedTraitTexts(profiles, hostCount) };
  });
}
