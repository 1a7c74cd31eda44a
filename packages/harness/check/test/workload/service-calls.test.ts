// Tests how the options, results and errors of a user's service are interpreted.
import { describe, expect, it } from 'vitest';
import { callService, parseIds, requireSuccess } from '../../src/workload/service-calls.js';
import { resolveSetOptions } from '../../src/workload/service-options.js';

const service = { add: () => Promise.resolve(), read: () => Promise.resolve([]) };
const hang = (): Promise<never> => new Promise(() => undefined);

describe('resolveSetOptions', () => {
  it.for([{}, { clients: 1, timeoutMs: 0.5 }, { clients: 1_000 }])('accepts %o', (options) => {
    expect(resolveSetOptions({ ...service, ...options })).toEqual({
      ...service,
      clients: 4,
      timeoutMs: 3_000,
      ...options,
    });
  });

  it.for<[object, string]>([
    [{ add: { a: { b: 1 } } }, 'add must be a function that stores one ID, not { a: [Object] }'],
    [{ clients: 1_001 }, 'clients must be an integer from 1 to 1000, not 1001'],
    [{ clients: 1.5 }, 'clients must be an integer'],
    [{ timeoutMs: 0 }, 'timeoutMs must be a positive number, not 0'],
    [{ timeoutMs: Infinity }, 'timeoutMs must be a positive number'],
  ])('rejects %o', ([options, message]) => {
    expect(() => resolveSetOptions({ ...service, ...options })).toThrow(message);
  });
});

describe('callService', () => {
  it.for<[string, () => unknown, number, object, boolean]>([
    ['a result', () => 7, 60_000, { kind: 'ok', value: 7 }, false],
    [
      'an error',
      () => Promise.reject(new Error(' no\n')),
      60_000,
      { kind: 'error', failure: 'no' },
      false,
    ],
    ['a timeout', hang, 1, { kind: 'timeout', failure: 'no response within 1 ms' }, true],
  ])('returns %s', async ([, call, timeoutMs, expected, isAborted]) => {
    const signals: AbortSignal[] = [];

    const result = await callService(({ signal }) => signals.push(signal) && call(), timeoutMs);

    expect(result).toEqual(expected);
    expect(signals[0]?.aborted).toBe(isAborted);
  });

  it('gives up when its signal aborts', async () => {
    expect(await callService(hang, 600_000, AbortSignal.abort())).toMatchObject({
      kind: 'timeout',
    });
  });

  it('leaves no timer that would keep the process alive', async () => {
    const countTimers = (): number =>
      process.getActiveResourcesInfo().filter((type) => type === 'Timeout').length;
    const timersBefore = countTimers();

    await callService(() => 1, 600_000);

    expect(countTimers()).toBeLessThanOrEqual(timersBefore);
  });

  it.for<[unknown, string]>([
    ['text', 'text'],
    [undefined, 'undefined'],
    [{ status: 5 }, '{ status: 5 }'],
    [Object.assign(new Error('EIO on read'), { code: 'EIO' }), 'EIO on read'],
    [new AggregateError([new Error('v4'), 'v6'], 'connect'), 'connect: v4: v6'],
    [new Error('x'.repeat(1_001)), 'x'.repeat(1_000)],
  ])('describes thrown value %#', async ([error, failure]) => {
    const call = (): never => {
      throw error;
    };

    expect(await callService(call, 60_000)).toEqual({ kind: 'error', failure });
  });
});

describe('parseIds', () => {
  it('keeps duplicates and zero, and drops white space', () => {
    expect(parseIds([0, ' 1\r', 1n, '', '\n'])).toEqual(['0', '1', '1']);
  });

  it.for([undefined, null, '12', { rows: [] }, [null]])(
    'does not take %o for an empty read',
    (result) => {
      expect(() => parseIds(result)).toThrow(/^workload: (read must return|each ID)/);
    },
  );
});

describe('requireSuccess', () => {
  it.for([
    undefined,
    null,
    0,
    new Response(),
    { ok: false },
    { code: 0, stdout: '', stderr: 'warning' },
    { code: 201 },
    { code: 1, stdout: '' },
    { code: 1, stderr: '' },
    { stdout: '', stderr: '' },
  ])('accepts result %#', (result) => {
    expect(() => requireSuccess(result)).not.toThrow();
  });

  it.for([
    [{ ok: false, status: 404 }, 'HTTP status 404'],
    [{ code: 2, stdout: 'out\n', stderr: '\n' }, 'exit code 2: out'],
    [{ code: -1, stdout: 'out', stderr: 'err\n' }, 'exit code -1: err'],
  ] as const)('rejects %o', ([result, message]) => {
    expect(() => requireSuccess(result)).toThrow(new Error(message));
  });
});
