import { unwrapped } from '../../../base/text/no-break.ts';
import type { Server } from '../../../request/server.ts';
import { inferredMark } from '../../../wording/inferred-name.ts';
import { type Message, type Term, type TextPart, type TypedValue, textParts, typed } from '../../../wording/message.ts';
import type { LinkedText, Series, SubjectKey } from '../../../wording/report.ts';
import { type Broker, brokerAt, brokerWithId } from '../../entities/brokers/brokers.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** The name to display, and the key that links it to its page and its findings. */
export type SubjectLabel = Pick<Series, 'name' | 'subject'>;

/** Turns a message into text, and applies `--redact`. Every name and value from the capture must go through this. */
export type ShowMessage = (message: Message) => string;

type NameKind = 'topic' | 'group' | 'client' | 'host';

/** Longer values from the capture are cut. Any topic's name fits, since it has at most 249 characters (`Topic.MAX_NAME_LENGTH`). */
const LONGEST_VALUE = 256;
/** The limit for the other parts of a message. */
const LONGEST_TEXT = 4 * LONGEST_VALUE;
/** A command is useless if it is cut, so it has a higher limit. */
const LONGEST_COMMAND = 4 * LONGEST_TEXT;

/** Formats the names and sentences of a report. */
export class Labels {
  readonly model: Model;
  readonly #show: ShowMessage;

  constructor(model: Model, show: ShowMessage) {
    this.model = model;
    this.#show = show;
  }

  text(message: Message): string {
    return this.#show(textParts(message).map(shortened));
  }

  /** A command with all its values in full, ready for pasting. Null if it is too long. */
  command(message: Message): string | null {
    const command = unwrapped(this.#show(message));
    return command.length > LONGEST_COMMAND ? null : command;
  }

  /**
   * Like {@link text}, but each name that may have a page becomes a link, a pair of text and key: `['Read ', ['orders', 'topic orders']]`.
   */
  linked(message: Message): LinkedText {
    const parts: LinkedText[number][] = [];
    let plainText = '';
    for (const part of textParts(message)) {
      if (typeof part === 'string') {
        plainText += cut(part, LONGEST_TEXT);
        continue;
      }

      const text = this.#show([shortened(part)]);
      const subject = this.#subjectOf(part, text);
      if (subject === null) {
        plainText += text;
        continue;
      }

      // A node id alone is too small to click, so the word "broker" before it becomes part of the link.
      const textBeforeLink = plainText.replace(/[Bb]roker $/, '');
      const linkText = plainText.slice(textBeforeLink.length) + text;
      if (textBeforeLink !== '') parts.push(textBeforeLink);
      parts.push([linkText, subject]);
      plainText = '';
    }

    if (plainText !== '') parts.push(plainText);
    return parts;
  }

  /**
   * The key to which a part of a message links, if any. `text` is the part as it is shown. A message doesn't say which cluster a name
   * belongs to, so the key has no cluster, and leads to the pages of that name in all clusters.
   */
  #subjectOf(part: Term | TypedValue, text: string): SubjectKey | null {
    if (part.kind === 'broker') return `broker ${part.name}`;
    if (part.kind === 'endpoint') return `broker ${text}`;
    // A client id pattern, such as `cart-*`, stands for all instances of a service.
    if ('isPattern' in part) return `service ${text}`;

    const { kind } = part;
    const hasPage = kind === 'topic' || kind === 'group' || kind === 'client' || kind === 'host';
    return hasPage ? this.label(kind, part.value).subject : null;
  }

  label(kind: NameKind, value: string | null, clusterId: string | null = null): SubjectLabel {
    const baseName = value ? this.text(unquoted(kind, value)) : `(no ${kind} id)`;
    const name = baseName + this.clusterSuffix(clusterId);
    return { name, subject: `${kind} ${name}` };
  }

  topicLabel(topic: Topic): SubjectLabel {
    const label = this.label('topic', topic.name, topic.clusterId);
    return { ...label, name: topic.isUnnamed ? `topic id ${label.name}` : label.name + inferredMark(topic) };
  }

  groupLabel({ id, clusterId }: Group): SubjectLabel {
    return this.label('group', id, clusterId);
  }

  /** The suffix ` of "<cluster id>"` for a name. `clusterId` is null, and the suffix empty, unless the capture has several clusters. */
  clusterSuffix(clusterId: string | null): string {
    return clusterId === null ? '' : ` of ${this.text(typed('cluster', clusterId))}`;
  }

  /** The label of the broker at `server`. If `nodeId` is given, it identifies the broker, and `server` only selects the cluster. */
  brokerLabelAt(server: Server, nodeId: number | null = null): SubjectLabel {
    return this.brokerLabel(nodeId === null ? brokerAt(this.model, server) : brokerWithId(this.model, nodeId, server));
  }

  brokerLabel(broker: Broker): SubjectLabel {
    const { nodeId, clusterId } = broker;
    if (nodeId === null) {
      const addresses = this.text(say.list(broker.servers.map(say.server)));
      return { name: addresses, subject: `broker ${addresses}` };
    }

    const id = `${nodeId}${this.clusterSuffix(clusterId)}`;
    return { name: `${broker.role} ${id}`, subject: `broker ${id}` };
  }
}

function unquoted(kind: NameKind, value: string): Message {
  return typed(kind, value, value);
}

/** A part with a `name` (a node id, an error name or a config key) becomes plain text. A value stays typed, for `--redact`. */
function shortened(part: TextPart): TextPart {
  if (typeof part === 'string') return cut(part, LONGEST_TEXT);
  if ('name' in part) return cut(part.name, LONGEST_TEXT);
  return { ...part, shown: cut(part.shown, LONGEST_VALUE) };
}

function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text;
}
