// Tests checks with client programs that misbehave. The "service" is a file to which a shell script appends.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { ClientPool } from '../../src/service/client-pool.js';
import type { ClientCommand } from '../../src/service/client-process.js';
import { startClientTrial } from '../../src/service/client-trial.js';
import { runServiceCheck } from '../../src/service/service-check.js';
import type { ServiceCheckOptions } from '../../src/service/service-check.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import { callService } from '../../src/workload/service-calls.js';
import type { SetWorkloadOptions } from '../../src/workload/service-options.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createFakeService, toRound } from '../support/fake-service.js';
import { withSortedNotes } from '../support/run-notes.js';

/** `cases` are branches of a `case` on "OP:NODE:PHASE". The phase becomes "healed" when the fault is over. */
function createClient(cases: string): ClientCommand {
  const cwd = mkdtempSync(join(tmpdir(), 'corral-client-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'ids'), '');
  const command = `
    field() { found=\${line#*\\"$1\\":}; found=\${found#\\"}; found=\${found%%[\\",]*}; }
    respond() { field id; echo "{\\"id\\":$found,\\"type\\":\\"$1\\",\\"value\\":[$2]}"; }
    store() { field value; echo "$found" >>ids; }
    while read -r line; do
      [ -e healed ] && phase=healed
      field op; op=$found; field node
      case $op:$found:$phase in
        ${cases}
        add:*) store; respond ok ;;
        read:*) respond ok "$(paste -sd, ids)" ;;
        *) respond unsupported ;;
      esac
    done`;
  return { command, cwd, environment: process.env, log: () => undefined };
}

function check(
  client: ClientCommand,
  options: Partial<ServiceCheckOptions> = {},
  unitFailure?: ClusterError,
) {
  const service = {
    ...createFakeService({
      heal: () => writeFile(join(client.cwd, 'healed'), ''),
    }),
    addresses: {},
    nodeAddresses: { w1: '10.0.0.1' },
    findUnitFailure: () =>
      Promise.resolve(
        unitFailure && {
          units: [],
          text: unitFailure.message,
          log: [],
          hasGivenUp: false,
          error: unitFailure,
        },
      ),
    syncDisks: () => Promise.resolve(),
    workload: (calls: object) =>
      new SetWorkload(calls as SetWorkloadOptions, { ids: new IdSequence() }),
  };
  const schedule = {
    version: 1,
    rounds: [{ ...toRound('kill w1'), restMs: 0, holdMs: 0 }],
  } as const;
  return runServiceCheck(service, {
    client,
    workload: 'set',
    seed: 1,
    forMs: 1,
    clients: 3,
    rate: 200,
    schedule,
    ...options,
  }).then(withSortedNotes);
}

it('passes a correct service, and says that the copies were not read', async () => {
  const run = await check(createClient(''));

  expect(run).toMatchObject({
    result: { verdict: 'passed' },
    runError: undefined,
    anomalies: [],
    clientCrashes: 0,
  });
  expect(run.notCovered).toContain("each node's copy (the client has no read-copy)");
});

it('counts the request of a client that crashes as indeterminate', async () => {
  const { result, clientCrashes, silentNodes } = await check(
    createClient('add:w2:*) store; exit 1 ;;'),
  );

  expect(result.verdict).toBe('passed');
  expect(result.unknown).toBeGreaterThan(0);
  expect(silentNodes).toContain('w2');
  expect(clientCrashes).toBeGreaterThan(0);
});

it('finds a write that took effect although the client reported "fail"', async () => {
  expect((await check(createClient('add:w2:*) store; respond fail ;;'))).anomalies).toEqual([
    'unexpected',
  ]);
});

it('never passes a client that falls silent', async () => {
  const run = await check(createClient('*:healed) ;;'), {
    recoveryMs: 4_000,
    requestTimeoutMs: 500,
  });

  expect(run).toMatchObject({ result: { verdict: 'violation' }, anomalies: ['not-recovered'] });
});

it('does not blame the service if the client crashes on the final read', async () => {
  const { runError, anomalies } = await check(
    createClient('read:*:healed) echo KeyError >&2; exit 1 ;;'),
    { recoveryMs: 4_000 },
  );

  expect(anomalies).toEqual([]);
  expect(runError?.message).toMatch(/^the client keeps crashing, .*KeyError$/);
});

it('injects no fault until every copy can be read', async () => {
  const client = createClient('read-copy:w3:*) respond fail ;; read-copy:*) respond ok ;;');

  await expect(check(client, { recoveryMs: 4_000 })).rejects.toThrow(
    /^cannot start the check: .*"read-copy" on w3/,
  );
});

it("names the unit before the client's error if the unit fails during the setup", async () => {
  const failure = new ClusterError('E_FAILED', 'db.service does not stay up');

  await expect(
    check(createClient('setup:*) respond fail ;;'), { recoveryMs: 1 }, failure),
  ).rejects.toThrow(/^cannot start the check: db.service does not stay up; .*last error/);
});

it('names a node whose unit runs but whose copy cannot be read', async () => {
  const client = createClient(
    'read-copy:w3:healed) respond fail ;; read-copy:*) respond ok "$(paste -sd, ids)" ;;',
  );

  const { runError, anomalies, result } = await check(client, { recoveryMs: 4_000 });

  expect(result).toMatchObject({ verdict: 'violation', unread: 0 });
  expect(anomalies).toEqual(['not-recovered']);
  expect(runError?.message).toContain('the copy on w3 cannot be read');
});

it.for([
  ['add:*) echo hello ;;', "the client printed 'hello', but the response must be"],
  ['add:*) respond ok; respond ok ;;', 'the client printed \'{"id":'],
  ['add:*) respond done ;;', 'one of these as its "type"'],
  [`add:*) echo '{"id":0,"type":"ok"}' ;;`, 'must be a JSON object with "id"'],
  ['add:*) respond unsupported ;;', 'the client does not support "add"'],
  ['read:*) respond ok null ;;', 'each ID from read must be a number'],
] as const)('gives an error instead of a verdict for: %s', async ([cases, message]) => {
  await expect(check(createClient(cases))).rejects.toThrow(message);
});

it.for([
  ['add:*:healed) echo hello ;;', "the client printed 'hello'"],
  ['add:*:healed) respond unsupported ;;', 'the client does not support "add"'],
  ['read:*:healed) respond ok null ;;', 'each ID from read must be a number'],
] as const)(
  'keeps the history and the schedule after a fault for: %s',
  async ([cases, message]) => {
    const run = await check(createClient(cases));

    expect(run).toMatchObject({ runError: { code: 'E_FAILED' }, anomalies: [] });
    expect(run.runError?.message).toContain(message);
    expect(run.schedule.rounds).toHaveLength(1);
    expect(run.result.acknowledged).toBeGreaterThan(0);
  },
);

it("sends the nodes' own addresses beside the published ones", async () => {
  const client = createClient('setup:*) echo "$line" >request; respond ok ;;');

  await check(client);

  expect(JSON.parse(readFileSync(join(client.cwd, 'request'), 'utf8'))).toMatchObject({
    addresses: {},
    nodeAddresses: { w1: '10.0.0.1' },
  });
});

it('ignores the data of an earlier run, unless it needs an empty service', async () => {
  const client = createClient('');
  writeFileSync(join(client.cwd, 'ids'), '5\n');

  await expect(check(client, { needsEmptyService: true })).rejects.toThrow(
    'the data of an earlier run',
  );
  expect((await check(client)).result.verdict).toBe('passed');
});

it('no longer suspects a client that responds again after a crash, even with a failure', async () => {
  await using pool = new ClientPool(createClient('add:*) exit 1 ;; read:*) respond fail ;;'), {});
  const context = { node: 'w1', signal: new AbortController().signal };
  await expect(pool.send({ op: 'add' }, context)).rejects.toThrow('exited');
  await expect.poll(() => pool.crashes.isOngoing).toBe(true);

  await pool.send({ op: 'read' }, context);

  expect(pool.crashes.isOngoing).toBe(false);
});

it("logs the errors in a node's responses, without repeating them", async () => {
  const lines: string[] = [];
  const client = createClient(
    `add:*) field id; echo '{"id":'$found',"type":"fail","error":"down"}' ;;`,
  );
  await using pool = new ClientPool(
    { ...client, log: (chunk) => void lines.push(String(chunk)) },
    {},
  );

  for (const op of ['add', 'add', 'read', 'add'])
    await pool.send({ op }, { node: 'w1', signal: new AbortController().signal });

  expect(lines.join('')).toMatch(/^(\S+Z w1 fail: "down"\n){2}$/);
});

it('kills a process that stays silent after its timeout', async () => {
  const clock = installFakeClock();
  const timeout = new AbortController();
  await using pool = new ClientPool(createClient('*) ;;'), {});
  const outcome = pool.send({ op: 'add' }, { node: 'w1', signal: timeout.signal }).catch(String);

  timeout.abort();
  await clock.advance(10_000);

  expect(await outcome).toContain('the client exited with SIGKILL');
  expect(pool.crashes.count).toBe(0);
});

it('can end a process that is still working on a request that has timed out', async () => {
  installFakeClock();
  const timeout = new AbortController();
  await using pool = new ClientPool(createClient('*) ;;'), {});
  const outcome = pool.send({ op: 'read' }, { node: 'w1', signal: timeout.signal }).catch(String);
  timeout.abort();

  await pool.killAbandoned();

  expect(await outcome).toContain('SIGKILL');
});

it('replaces the process that timed out first, instead of adding a third for one client', async () => {
  installFakeClock();
  await using pool = new ClientPool(createClient('*) ;;'), {});

  const [first] = [1, 2, 3].map(() => {
    const timeout = new AbortController();
    const outcome = pool.send({ op: 'add' }, { node: 'w1', signal: timeout.signal }).catch(String);
    timeout.abort();
    return outcome;
  });

  expect(await first).toContain('SIGKILL');
});

it('gives only the first request of a process a longer limit', async () => {
  const clock = installFakeClock();
  await using pool = new ClientPool(createClient('add:*) ;;'), {});
  const send = (op: string) =>
    callService((context) => pool.send({ op }, context), 100, undefined, 'w1');
  await send('read');

  expect(await clock.settle(send('add'))).toMatchObject({ failure: 'no response within 100 ms' });
  expect(await clock.settle(send('add'))).toMatchObject({ failure: 'no response within 5100 ms' });
});

it("lets the trial's process finish its build, and sends it the first request", async () => {
  const client = createClient('');
  const command = `until [ -e built ]; do sleep 0.01; done; ${client.command}`;
  await using trial = await startClientTrial({ ...client, command }, undefined, 1);
  await using pool = new ClientPool({ ...client, command: 'false' }, {}, { trial });

  writeFileSync(join(client.cwd, 'built'), '');

  expect(
    await pool.send({ op: 'add' }, { node: 'w1', signal: new AbortController().signal }),
  ).toMatchObject({ type: 'ok' });
});

it.for([
  ['echo oops </dev/stdin >/dev/stdout >/dev/stderr', /exited with code 0: oops$/],
  ['./missing', /exited with code 127: .*missing/],
  ['true', /exited with code 0/],
  ['echo hello; cat', /printed 'hello', but it had no request/],
] as const)('rejects the command "%s" before any request', async ([command, message]) => {
  await expect(
    startClientTrial({ ...createClient(''), command }, undefined, 60_000),
  ).rejects.toThrow(message);
});
