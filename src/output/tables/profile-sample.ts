import type { ProfileRow } from '../../contract/profile-row.ts';
import { unusualFirst } from '../../contract/profile-words.ts';

/** Profiles that `summary` shows in a pipe. A terminal has room for fewer. */
const MOST_PROFILES = 10;
/** So few clients are shown even if nothing about them is unusual, as in a capture on an application's host. */
const FEW_CLIENTS = 3;

/** Counts profiles, and keeps only those that `summary` may show: there may be tens of thousands. */
export class ProfileSample {
  clients = 0;
  unusualClients = 0;
  /** The first ones with each combination of traits. */
  readonly #kinds = new Map<string, ProfileRow[]>();

  add(row: ProfileRow): void {
    this.clients++;
    if (row.unusual.length > 0) this.unusualClients++;
    const kind = row.unusual.join();
    const same = this.#kinds.get(kind) ?? [];
    if (same.length < MOST_PROFILES) this.#kinds.set(kind, [...same, row]);
  }

  /** One of each kind comes before the second of any, so that a hundred alike don't hide the one that differs. */
  candidates(): ProfileRow[] {
    const kinds = [...this.#kinds.values()];
    if (this.clients <= FEW_CLIENTS) return unusualFirst(kinds.flat());
    const varied = [...unusualFirst(kinds.flatMap((same) => same.slice(0, 1))), ...unusualFirst(kinds.flatMap((same) => same.slice(1)))];
    return varied.filter(({ unusual }) => unusual.length > 0).slice(0, MOST_PROFILES);
  }
}
