// Parses a short notation for the operations on one key, such as `0-1 set a@5/5, 2- delete if=a`.
// Each has its start and end time, its action, and the version that it wrote or read, as
// `VALUE@modifiedIndex/createdIndex`. The indexes are optional. Without an end time, the outcome is unknown.
// `if=` is the compared value or `@index`, `was=` the previous version, `index=` the store's index, and `error=` a rejection.
import type { Action, KeyVersion, Operation, Outcome } from '../../src/index.js';

type Rejection = Extract<Outcome, { kind: 'refused' }>;

/** The client number of an operation is its position. */
export function parseOperations(text: string): readonly Operation[] {
  return text.split(', ').map((operation, client) => {
    const [times = '', verb = '', ...words] = operation.split(' ');
    const [start, end] = times.split('-');
    const field = (name: string) =>
      words.find((word) => word.startsWith(`${name}=`))?.split('=')[1];
    const node = parseVersion(words.find((word) => !word.includes('=')));
    const action = parseAction(verb, node?.value ?? '', field('if'));
    const request = { client, key: '/a', action, invokedAt: Number(start) };
    if (end === '') return { ...request, returnedAt: undefined, outcome: { kind: 'unknown' } };
    const index = Number(field('index')) || undefined;
    const reason = field('error') as Rejection['reason'] | undefined;
    const outcome: Outcome =
      reason === undefined
        ? {
            kind: 'ok',
            node,
            previous: parseVersion(field('was')),
            ...(index === undefined ? {} : { index }),
          }
        : { kind: 'refused', reason, index };
    return { ...request, returnedAt: Number(end), outcome };
  });
}

export function parseVersion(text: string | undefined): KeyVersion | undefined {
  if (text === undefined) return undefined;
  const [value = '', modifiedIndex = 0, createdIndex = 0] = text.split(/[@/]/);
  return { value, modifiedIndex: Number(modifiedIndex), createdIndex: Number(createdIndex) };
}

function parseAction(verb: string, value: string, compared: string | undefined): Action {
  if (compared !== undefined) {
    const previous = compared.startsWith('@')
      ? { modifiedIndex: Number(compared.slice(1)) }
      : { value: compared };
    return verb === 'delete'
      ? { kind: 'compareAndDelete', previous }
      : { kind: 'compareAndSwap', value, previous };
  }
  if (verb === 'get' || verb === 'local-get') return { kind: 'get', quorum: verb === 'get' };
  if (verb === 'put') return { kind: 'set', value, isPut: true };
  if (verb === 'delete') return { kind: verb };
  if (verb === 'set' || verb === 'create' || verb === 'update') return { kind: verb, value };
  throw new Error(`unknown action: ${verb}`);
}
