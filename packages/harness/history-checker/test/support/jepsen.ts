// Reads single-register histories in Jepsen's format: EDN maps with :process, :type, :f
// and :value, or older log lines such as `INFO jepsen.util - 0 :ok :read 3`. The register is nil
// before the first write.
// https://github.com/jepsen-io/jepsen (history), https://github.com/edn-format/edn
import type { Action, History, Operation, Outcome, KeyVersion } from '../../src/history/history.js';
import { HistoryFormatError } from '../../src/formats/ndjson.js';

/** The only key of a Jepsen history, with its initial value. Pass it to `checkHistory` as `initial`. */
export const jepsenRegister: ReadonlyMap<string, KeyVersion> = new Map([
  ['register', { value: 'nil', modifiedIndex: 0, createdIndex: 0 }],
]);

type JepsenEvent = {
  readonly process: string;
  readonly type: string;
  readonly f: string;
  readonly value: string;
};

/** Parses a Jepsen history. Line numbers serve as timestamps, so only the order of the lines matters. */
export function readJepsen(lines: Iterable<string>): History {
  const operations: Operation[] = [];
  const pendingByProcess = new Map<string, number>();
  let lineNumber = 0;
  for (const line of lines) {
    lineNumber += 1;
    const event = parseEvent(line);
    if (event === undefined) continue;
    const { process, type, f, value } = event;
    if (type === 'invoke') {
      pendingByProcess.set(process, operations.length);
      const action = toAction(f, value);
      if (action === undefined)
        throw new HistoryFormatError(lineNumber, `unknown operation :${f} ${value}`);
      operations.push({
        client: Number(process),
        key: 'register',
        action,
        invokedAt: lineNumber,
        returnedAt: undefined,
        outcome: { kind: 'unknown' },
      });
      continue;
    }
    const operationIndex = pendingByProcess.get(process);
    const operation = operationIndex === undefined ? undefined : operations[operationIndex];
    if (operationIndex === undefined || operation === undefined) {
      throw new HistoryFormatError(
        lineNumber,
        `process ${process} has a completion (:${type}) without an invocation`,
      );
    }
    pendingByProcess.delete(process);
    const outcome = toOutcome(operation.action, type, value);
    operations[operationIndex] = { ...operation, returnedAt: lineNumber, outcome };
  }
  return { operations, marks: [] };
}

/**
 * Parses one line of a Jepsen history. Returns undefined for lines that are not client operations, such as
 * other log output and nemesis events.
 */
function parseEvent(line: string): JepsenEvent | undefined {
  const logMatch = /^\ufeff?INFO\s+jepsen\.util\s+-\s+(\d+)\s+:(\w+)\s+:(\w+)\s+(.*?)\s*$/.exec(
    line,
  );
  if (logMatch !== null) {
    const [, process = '', type = '', f = '', value = ''] = logMatch;
    return { process, type, f, value };
  }
  const readField = (name: string): string | undefined =>
    new RegExp(`:${name}\\s+:?(\\[[^\\]]*\\]|"(?:[^"\\\\]|\\\\.)*"|[^\\s,}]+)`).exec(line)?.[1];
  const [process, type, f, value = 'nil'] = ['process', 'type', 'f', 'value'].map(readField);
  if (process === undefined || type === undefined || f === undefined) return undefined;
  return /^\d+$/.test(process) ? { process, type, f, value } : undefined;
}

function toAction(f: string, value: string): Action | undefined {
  if (f === 'read') return { kind: 'get', quorum: true };
  if (f === 'write') return { kind: 'set', value };
  const [, expected, newValue] = /^\[\s*(\S+?)[\s,]+(\S+?)\s*\]$/.exec(value) ?? [];
  if (f !== 'cas' || expected === undefined || newValue === undefined) return undefined;
  return { kind: 'compareAndSwap', value: newValue, previous: { value: expected } };
}

function toOutcome(action: Action, type: string, value: string): Outcome {
  if (type === 'ok') {
    const resultValue = action.kind === 'get' ? value : 'value' in action ? action.value : '';
    const node = { value: resultValue, modifiedIndex: 0, createdIndex: 0 };
    return { kind: 'ok', node, previous: undefined };
  }
  if (type !== 'fail') return { kind: 'unknown' };
  if (action.kind !== 'compareAndSwap') return { kind: 'not-taken' };
  return { kind: 'refused', reason: 'compare-failed', index: undefined };
}
