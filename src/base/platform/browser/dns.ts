import { question } from 'dns-packet';

export function decodeQuestion(message: Uint8Array, offset: number) {
  return question.decode(Buffer.from(message), offset);
}
