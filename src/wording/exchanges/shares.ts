import { countText } from '../../base/text/quantities.ts';
import {
  ACKNOWLEDGEMENTS,
  type AcknowledgedRange,
  FINAL_EPOCH,
  type OffsetRange,
  type ShareRequest,
  type ShareTransfer,
  sizeOf,
} from '../../protocol/decode/shares.ts';
import { clauses, shortList } from './words.ts';

/** By acknowledge type. Gaps are left out, since the application never sees them. */
const VERBS = { gap: null, accepted: 'accepts', released: 'releases', rejected: 'rejects', renewed: 'renews' };

/** The acknowledgements and repeated deliveries of one ShareFetch or ShareAcknowledge, or of a run of them. */
export class ShareActivity {
  /** The numbers of offsets that the requests acknowledge, whatever the responses say. */
  readonly #counts = { gap: 0, accepted: 0, released: 0, rejected: 0, renewed: 0 };
  /** Null unless this is one exchange about one partition. */
  #ranges: readonly AcknowledgedRange[] | null;
  #closesSession: boolean;
  #deliveredAgain = 0;
  #lowestDeliveryCount = Number.POSITIVE_INFINITY;
  #highestDeliveryCount = 0;

  constructor(transfers: readonly ShareTransfer[], request: ShareRequest | null) {
    this.#ranges = transfers.length === 1 ? (transfers[0]?.acknowledged ?? null) : null;
    this.#closesSession = request?.shareSessionEpoch === FINAL_EPOCH;
    for (const { acknowledged, acquired } of transfers) {
      for (const range of acknowledged) this.#counts[range.type] += sizeOf(range);
      for (const range of acquired ?? []) {
        if (range.deliveryCount > 1) this.#deliveredAgain += sizeOf(range);
        this.#lowestDeliveryCount = Math.min(this.#lowestDeliveryCount, range.deliveryCount);
        this.#highestDeliveryCount = Math.max(this.#highestDeliveryCount, range.deliveryCount);
      }
    }
  }

  add(later: ShareActivity): void {
    for (const type of ACKNOWLEDGEMENTS) this.#counts[type] += later.#counts[type];
    this.#ranges = null;
    this.#closesSession ||= later.#closesSession;
    this.#deliveredAgain += later.#deliveredAgain;
    this.#lowestDeliveryCount = Math.min(this.#lowestDeliveryCount, later.#lowestDeliveryCount);
    this.#highestDeliveryCount = Math.max(this.#highestDeliveryCount, later.#highestDeliveryCount);
  }

  /** `accepts @0-4, releases @5`, or `accepts 48, releases 10` for several partitions or exchanges. */
  requestText(): string {
    const acknowledgements = ACKNOWLEDGEMENTS.map((type) => {
      if (VERBS[type] === null || this.#counts[type] === 0) return null;
      const ranges = this.#ranges?.filter((range) => range.type === type);
      return `${VERBS[type]} ${ranges ? `@${shortList(ranges, rangeText, ',')}` : countText(this.#counts[type])}`;
    });
    return clauses(...acknowledgements, this.#closesSession && 'closes its session');
  }

  /** `delivery count 2`, `10 delivered again, delivery count up to 4`; empty if all records came for the first time. */
  responseText(): string {
    if (this.#deliveredAgain === 0) return '';
    if (this.#lowestDeliveryCount === this.#highestDeliveryCount) return `delivery count ${this.#highestDeliveryCount}`;
    return `${countText(this.#deliveredAgain)} delivered again, delivery count up to ${this.#highestDeliveryCount}`;
  }
}

/** `5`, `5-9`; empty if the offsets are unknown. */
export function rangeText({ first, next }: OffsetRange): string {
  if (first < 0) return '';
  return next > first + 1 ? `${first}-${next - 1}` : `${first}`;
}
