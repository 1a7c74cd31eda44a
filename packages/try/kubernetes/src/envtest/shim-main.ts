// The shim that envtest runs as `kube-apiserver` or `etcd`. It asks the Corral process that runs
// the tests what to start instead, forwards signals and the exit code, and exits when the run ends.
// See shim-server.ts.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';
import { spawnGuarded } from '@corral/kit/guarded';
import { serveOnDemand } from './etcd-on-demand.js';
import type { ShimResponse, ShimRequest } from './messages.js';

const [program = '', ...args] = process.argv.slice(2);
const [port, secret = ''] = (process.env['CORRAL_STAND_IN'] ?? '').split(' ');

function fail(problem: string): never {
  process.stderr.write(`corral: ${program} cannot start: ${problem}\n`);
  process.exit(1);
}

let child: ChildProcess | undefined;
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const) {
  process.on(signal, () => (child === undefined ? process.exit(0) : child.kill(signal)));
}

function start(command: readonly string[]): void {
  child = spawnGuarded(command, 'inherit');
  child.once('exit', (code, signal) => {
    process.exit(signal === null ? (code ?? 0) : 128 + constants.signals[signal]);
  });
}

const corral = connect(Number(port), '127.0.0.1');
corral.on('error', () => fail('the corral process that started these tests has exited'));
// Exit when Corral disconnects. The watchdog from `spawnGuarded` then kills the child.
corral.on('close', () => process.exit(1));
const variables = Object.entries(process.env).filter(([name]) => name.startsWith('KUBE_'));
const request: ShimRequest = {
  secret,
  program,
  words: args,
  cwd: process.cwd(),
  assets: process.env['KUBEBUILDER_ASSETS'],
  variables: Object.fromEntries(variables),
};
corral.write(`${JSON.stringify(request)}\n`);
const [line] = (await once(createInterface(corral), 'line')) as [string];
const response = JSON.parse(line) as ShimResponse;
if ('problem' in response) fail(response.problem);
if ('words' in response) {
  const { words: command, onDemand } = response;
  if (onDemand === undefined) start(command);
  else serveOnDemand(onDemand, () => start(command)).on('error', ({ message }) => fail(message));
}
