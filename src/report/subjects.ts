import { hostOf } from '../base/text/endpoint.ts';
import type { ListedExchange, Report } from '../output/report/report.ts';
import type { SubjectKey, SubjectPage } from '../wording/report.ts';
import { type ReportState, useReport } from './context.ts';

type Sender = Pick<ListedExchange, 'client' | 'clientId'>;

/** The subject that is drawn, and whose exchanges are listed. */
export function useChosenSubject(): SubjectPage | undefined {
  const { view, pages } = useReport();
  return pages.get(view.subject as SubjectKey)?.[0];
}

/** `topic`, `group`, `client`, `host` or `broker` */
export function kindOf({ subjects: [own] }: SubjectPage): string {
  return own.slice(0, own.indexOf(' '));
}

/** Whether the subject is the client that sent a request, or its host. */
export function isSentBy({ subjects: [own] }: SubjectPage, { client, clientId }: Sender): boolean {
  return (clientId !== null && own === `client ${clientId}`) || own === `host ${hostOf(client)}`;
}

/** The exchanges that a client or a host sent, that a broker got, or that name a topic or a group. */
export function exchangesOf(page: SubjectPage, { exchanges, frames, subjectLists }: Report): ListedExchange[] {
  const keys = new Set(page.subjects);
  const isInList = subjectLists.map((list) => list.some((key) => keys.has(key)));
  const isInFrame = (frame: number | null) => isInList[frames[frame ?? -1]?.subjectList ?? -1];
  return exchanges.filter(
    (each) => isSentBy(page, each) || keys.has(`broker ${each.server}`) || isInFrame(each.request) || isInFrame(each.response),
  );
}

/** `broker 1`, or the address if the capture doesn't show the node id. */
export function serverName(pages: ReportState['pages'], address: string): string {
  const [page, other] = pages.get(`broker ${address}`) ?? [];
  return page === undefined || other !== undefined || page.name.includes(address) ? address : page.name;
}
