import { MAX_LISTINGS } from '../../../limits.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import { BoundedList } from '../memory/bounded-map.ts';
import type { Limits } from '../memory/store-limits.ts';

/** A successful DescribeAcls or DescribeClientQuotas. An entry that matches the filter and isn't listed did not exist at that time. */
export interface EntryListing<Filter, Entry> {
  readonly filter: Filter;
  readonly entries: readonly Entry[];
  readonly request: RequestInfo;
  /** The latest exchange with the same filter and the same response. */
  lastRequest: RequestInfo;
}

/** A listing with its request and its response as JSON, by which repetitions are recognised. */
interface StoredListing<Filter, Entry> extends EntryListing<Filter, Entry> {
  /** The server, the filter, and the count of `recordChange` calls so far. The count keeps listings before and after a change apart. */
  readonly question: string;
  readonly answer: string;
}

/** The listings of ACLs, or of quotas. Identical listings are merged, so a tool that polls uses no more memory while nothing changes. */
export class Listings<Filter, Entry> {
  readonly #listings: BoundedList<StoredListing<Filter, Entry>>;
  #changes = 0;

  constructor(limits: Limits, what: string) {
    this.#listings = new BoundedList(
      limits,
      what,
      MAX_LISTINGS,
      ({ question, answer, request }) => question.length + answer.length + senderTextLength(request),
    );
  }

  recordListing(request: RequestInfo, filter: Filter, entries: readonly Entry[]): void {
    const question = JSON.stringify([this.#changes, `${request.server}`, filter]);
    const answer = JSON.stringify(entries);

    const previous = this.#listings.all().findLast((each) => each.question === question);
    if (previous?.answer !== answer) this.#listings.push({ filter, entries, request, lastRequest: request, question, answer });
    else if (isAfter(request.answeredAt, previous.lastRequest.answeredAt)) previous.lastRequest = request;
  }

  /** Records that a request changed an entry, so that later listings aren't merged with earlier ones. */
  recordChange(): void {
    this.#changes++;
  }

  all(): EntryListing<Filter, Entry>[] {
    return this.#listings.all();
  }
}
