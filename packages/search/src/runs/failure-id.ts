// A failure as one word, which people copy from a finding into a command line.
import type { RequestFault, RequestFaultKind } from '@corral/witness';

/** Behind the kind, where the same hits the next request, too. */
const twice = '-twice';

/** `delete queue/0#1=answer-lost`: what `--only` takes. */
export function idOf({ name, count, kind, times }: RequestFault): string {
  return `${name}#${count}=${kind}${times === 2 ? twice : ''}`;
}

/** Undefined for what is no such word with one of these kinds. */
export function readId(text: string, kinds: readonly RequestFaultKind[]): RequestFault | undefined {
  const [, name = '', count = '', word] = /^(.*)#(\d+)=([a-z-]+)$/s.exec(text) ?? [];
  const isTwice = word?.endsWith(twice) === true;
  const kind = kinds.find((one) => one === (isTwice ? word.slice(0, -twice.length) : word));
  if (kind === undefined) return undefined;
  return { name, count: Number(count), kind, ...(isTwice && { times: 2 }) };
}

/** `create configmap in default#1`. */
export function requestOf({ name, count }: RequestFault): string {
  return `${name}#${count}`;
}

/** Each once. */
export function requestsOf(failures: readonly RequestFault[]): readonly string[] {
  return [...new Set(failures.map(requestOf))];
}
