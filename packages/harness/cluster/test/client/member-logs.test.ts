import { expect, it } from 'vitest';
import { findCrashes } from '../../src/client/member-logs.js';

const exited = 'systemd[1]: etcd2.service: Main process exited, code=exited, status=1/FAILURE';
const killed = 'systemd[1]: etcd2.service: Main process exited, code=killed, status=9/KILL';
const deactivated = 'systemd[1]: etcd2.service: Deactivated successfully.';
const stopped = 'systemd[1]: Stopped etcd2.service - etcd2.';
const restarting = 'systemd[1]: etcd2.service: Scheduled restart job, restart counter is at 1.';

it.each([
  ['a failure', [exited, restarting], ['code=exited, status=1/FAILURE']],
  [
    'a clean exit that systemd restarts',
    [deactivated, restarting, stopped],
    ['code=exited, status=0'],
  ],
  ['a clean exit at the end of the log', [deactivated], ['code=exited, status=0']],
  ['a requested stop', [deactivated, stopped], []],
])('classifies %s', (_, texts, exits) => {
  const crashes = findCrashes(texts.map((text) => ({ node: 'n1', text, time: '' })));

  expect(crashes.map(({ exit }) => exit)).toEqual(exits);
});

it.each([
  [
    'an uncaught error',
    ['RangeError: no entry 7', '    at apply (log.ts:1:1)', exited],
    ['RangeError: no entry 7'],
  ],
  [
    'a panic',
    ['etcd[9]: panic: tocommit(7) is out of range', exited],
    ['panic: tocommit(7) is out of range'],
  ],
  ['the last of several errors', ['Error: first', 'Error: second', exited], ['Error: second']],
  [
    'no error of an earlier process',
    ['Error: first', exited, restarting, exited],
    ['Error: first', undefined],
  ],
  ['no error of a process that got SIGKILL', ['Error: handled', killed], [undefined]],
])('quotes %s as the cause of a crash', (_, texts, causes) => {
  const crashes = findCrashes(texts.map((text) => ({ node: 'n1', text, time: '' })));

  expect(crashes.map(({ cause }) => cause)).toEqual(causes);
});
