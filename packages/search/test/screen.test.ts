// Whose request it is, where test and operator share one client.
import type { Failure } from '@corral/witness';
import { expect, it } from 'vitest';
import { screenOf } from '../src/kubernetes/screen.js';
import { isReached } from '../src/runs/attempt.js';
import { idOf } from '../src/runs/failure-id.js';
import type { RunWith } from '../src/runs/protocol.js';
import { runOf } from './support/runs.js';

const name = 'create pod';
const lost: Failure = { name, count: 1, kind: 'answer-lost' };
const error = 'the server is currently unable to handle the request';

/** A command that ends so when its request is refused. */
function commandWith(code: number, said: string, more = ''): { run: RunWith; ran: string[] } {
  const ran: string[] = [];
  const run: RunWith = (failure) => {
    ran.push(failure === undefined ? 'plain' : idOf(failure));
    const output = said.split('\n').map((text) => ({ at: 0, text }));
    return Promise.resolve(runOf(`${name} !refused\n${more}`, { failure, code, output }));
  };
  return { run, ran };
}

it.each([
  ['a test of Go that fails with the error', 1, `    pod_test.go:31: ${error}`, '', true],
  ['Gomega', 1, `      ${error}`, '', true],
  ['a clean-up that ignores it', 0, '', '', true],
  ['an operator that logs it, and does not try again', 0, `E1225 ${error}`, '', false],
  ['an operator that tries again in silence', 0, '', name, false],
  ['an operator that ignores it, so that the test fails', 1, 'timed out', '', false],
  ['zap', 1, `  2026-12-25T18:00:00Z\tERROR\tReconciler error\t{"error": "${error}"}`, '', false],
  [
    'an operator that logs it, and writes it into a status that the test prints',
    1,
    `E1225 ${error}\n  got Failed: ${error}`,
    '',
    false,
  ],
  ['zap in JSON', 1, `{"level":"error","error":"${error}"}`, '', false],
  ['klog', 1, `E1225 18:00:00.1 1 controller.go:3] "Reconciler error" err="${error}"`, '', false],
  ['logr in t.Log', 1, `    testr.go:9: "msg"="Reconciler error" "error"="${error}"`, '', false],
])('tells by its refusal whether it is the test: %s', async (_, code, said, more, isOfTest) => {
  const screened = await screenOf(new Set([name]))(lost, commandWith(code, said, more).run);

  expect(screened === undefined).toBe(isOfTest);
});

it('refuses each request once for all its failures, and takes that run for the refusal, too', async () => {
  const { run, ran } = commandWith(0, '', name);
  const screen = screenOf(new Set([name]));
  const refused: Failure = { ...lost, kind: 'refused' };

  await (await screen(lost, run))!(lost);
  await (await screen(refused, run))!(refused);
  await screen({ ...lost, name: 'of a client of its own' }, run);

  expect(ran).toEqual([idOf(refused), idOf(lost)]);
});

it('takes a run for one without the failure when that has hit a request of the test by chance', async () => {
  const said =
    'Put "https://127.0.0.1/a": stream error: stream ID 43; INTERNAL_ERROR; received from peer';
  const run: RunWith = (failure) =>
    (failure?.kind === 'refused' ? commandWith(0, '', name) : commandWith(1, said)).run(failure);
  const twice = { ...lost, times: 2 };

  const screened = await screenOf(new Set([name]))(twice, run);

  expect(isReached(await screened!(twice))).toBe(false);
  expect(isReached(await screened!(lost))).toBe(false);
});
