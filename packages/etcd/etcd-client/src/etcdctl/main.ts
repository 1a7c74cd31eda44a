// The entry point of etcdctl.
import { readRawEnv } from '@corral/kit';
import { exitBySignal, createProcessIo } from '../command-line/process-io.js';
import { StandardInput } from '../command-line/standard-input.js';

const interruptController = new AbortController();
let receivedSignal: NodeJS.Signals | undefined;
const interrupt = (signal: NodeJS.Signals): void => {
  receivedSignal = signal;
  interruptController.abort(new Error('interrupted'));
};
process.once('SIGINT', interrupt);

const input = new StandardInput();
const processIo = createProcessIo(process);

const selectedApi = process.env['ETCDCTL_API'] || undefined;
/**
 * Passwords that the user has entered, by prompt. If the server lacks the v2 API, the command runs
 * again with v3 and must not prompt twice.
 */
const passwords = new Map<string, Promise<string>>();

const io = {
  ...processIo,
  readInput: () => input.readAll(),
  readLine: () => input.readLine(),
  readLines: () => input.lines(),
  readPassword: (prompt: string) => {
    const password = passwords.get(prompt) ?? input.readPassword(prompt);
    passwords.set(prompt, password);
    return password;
  },
  mayUseBothApis: selectedApi === undefined,
  environment: readRawEnv(),
  signal: interruptController.signal,
};

const args =
  processIo.readArgs(
    'Pass a binary value on standard input, or a binary key through "txn": put "\\xff" value',
  ) ?? process.exit(1);

// Do not use top-level await here. The bundle runs from V8's code cache as a plain script, which
// does not allow it.
void runSelectedApi().then((code) => {
  process.exitCode = code;
  input.close();
});

/** Each API has its own client and commands, which are loaded only when needed. */
async function runSelectedApi(): Promise<number> {
  const apiSelection = selectedApi === undefined ? await import('./select-api.js') : undefined;
  if ((selectedApi ?? apiSelection?.selectApi(args)) === '3') return runV3();
  const { runEtcdctl } = await import('./run.js');
  const v3Fallback =
    apiSelection?.canFallBackToV3(args, io.environment) === true ? runV3 : undefined;
  return runEtcdctl(args, io, v3Fallback);
}

async function runV3(): Promise<number> {
  process.once('SIGTERM', interrupt);
  const { interruptedCode, runEtcdctl3 } = await import('../etcdctl3/run.js');
  const code = await runEtcdctl3(args, io);
  if (code === interruptedCode && receivedSignal !== undefined) exitBySignal(receivedSignal);
  return code;
}
