// The entry point of etcdctl.
import { ownVariables } from '@corral/kit';
import { endBy, ownProcess } from '../command-line/own-process.js';
import { StandardInput } from '../command-line/standard-input.js';

const interrupted = new AbortController();
let received: NodeJS.Signals | undefined;
const interrupt = (signal: NodeJS.Signals): void => {
  received = signal;
  interrupted.abort(new Error('interrupted'));
};
process.once('SIGINT', interrupt);

const input = new StandardInput();
const own = ownProcess(process);

const chosen = process.env['ETCDCTL_API'] || undefined;
/**
 * Caches passwords by prompt, because a command that finds no v2 API runs again with v3 and must
 * not prompt twice.
 */
const passwords = new Map<string, Promise<string>>();

const io = {
  ...own,
  readInput: () => input.whole(),
  readLine: () => input.line(),
  readLines: () => input.lines(),
  readPassword: (prompt: string) => {
    const password = passwords.get(prompt) ?? input.password(prompt);
    passwords.set(prompt, password);
    return password;
  },
  isFree: chosen === undefined,
  environment: ownVariables(),
  signal: interrupted.signal,
};

const words =
  own.givenWords(
    'Pass a binary value on standard input, or a binary key through "txn": put "\\xff" value',
  ) ?? process.exit(1);

// Each API has its own client and commands, which are loaded only when needed.
const which = chosen === undefined ? await import('./which-api.js') : undefined;
if ((chosen ?? which?.apiOf(words)) === '3') {
  process.exitCode = await runByV3();
} else {
  const { runEtcdctl } = await import('./run.js');
  const withoutV2 = which?.servesForV3(words, io.environment) === true ? runByV3 : undefined;
  process.exitCode = await runEtcdctl(words, io, withoutV2);
}
input.close();

async function runByV3(): Promise<number> {
  process.once('SIGTERM', interrupt);
  const { interruptedCode, runEtcdctl3 } = await import('../etcdctl3/run.js');
  const code = await runEtcdctl3(words, io);
  if (code === interruptedCode && received !== undefined) endBy(received);
  return code;
}
