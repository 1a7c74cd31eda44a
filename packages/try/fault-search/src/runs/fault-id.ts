// Fault IDs, which users copy from a report to `--only`.
import type { RequestFault, RequestFaultKind } from '@corral/fault-proxy';

/** The suffix of a fault that also hits the next matching request, as in `refused-twice`. */
const twiceSuffix = '-twice';

/** Returns an ID such as `Delete queue/0#1=answer-lost`. */
export function formatFaultId(fault: RequestFault): string {
  return `${formatRequestId(fault)}=${fault.kind}${fault.times === 2 ? twiceSuffix : ''}`;
}

/** Parses a fault ID. Returns undefined if `text` is malformed, or if its kind is not in `kinds`. */
export function parseFaultId(
  text: string,
  kinds: readonly RequestFaultKind[],
): RequestFault | undefined {
  const [, name = '', count = '', suffix] = /^(.*)#(\d+)=([a-z-]+)$/s.exec(text) ?? [];
  const isTwice = suffix?.endsWith(twiceSuffix) === true;
  const kindName = isTwice ? suffix.slice(0, -twiceSuffix.length) : suffix;
  const kind = kinds.find((candidate) => candidate === kindName);
  if (kind === undefined) return undefined;
  return { name, count: Number(count), kind, ...(isTwice && { times: 2 }) };
}

/** Returns an ID such as `create configmap in default#1`. */
export function formatRequestId({ name, count }: Pick<RequestFault, 'name' | 'count'>): string {
  return `${name}#${count}`;
}

/** Returns the IDs of the requests that these faults target, without duplicates. */
export function listRequestIds(faults: readonly RequestFault[]): readonly string[] {
  return [...new Set(faults.map(formatRequestId))];
}
