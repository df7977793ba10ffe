import type { SubjectKey } from '../../wording/report.ts';
import type { StoredFrameFacts } from './report.ts';
import type { VisibleFrame } from './visible-frame.ts';

export interface PooledFrame {
  /**
   * The frame's `FrameFacts` and subjects as JSON, a line break, and its bytes as Latin-1. This string is also the pool's key, so there is
   * only one copy.
   */
  readonly text: string;
  refCount: number;
}

/** Stores identical frames only once, with reference counts. */
export class FramePool {
  bytes = 0;
  readonly #frames = new Map<string, PooledFrame>();

  add({ facts, bytes }: VisibleFrame, subjects: readonly SubjectKey[]): PooledFrame {
    const text = `${JSON.stringify([facts, subjects])}\n${Buffer.from(bytes).toString('latin1')}`;
    const frame = this.#frames.get(text) ?? { text, refCount: 0 };
    if (frame.refCount++ === 0) {
      this.#frames.set(text, frame);
      this.bytes += text.length;
    }
    return frame;
  }

  release(frame: PooledFrame): void {
    if (--frame.refCount > 0) return;
    this.#frames.delete(frame.text);
    this.bytes -= frame.text.length;
  }
}

export function unpooled({ text }: PooledFrame): VisibleFrame & { readonly subjects: readonly SubjectKey[] } {
  const start = text.indexOf('\n') + 1;
  const bytes = new Uint8Array(text.length - start);
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(start + i);
  const [facts, subjects] = JSON.parse(text.slice(0, start)) as [StoredFrameFacts, SubjectKey[]];
  return { facts, bytes, subjects };
}
