// Splits the arguments of a test binary into filters and the arguments that a run of one test keeps.
import { TestListingError } from '../runner.js';

export type Flags = {
  readonly run: string;
  readonly skip: string;
  readonly forwarded: readonly string[];
};

const otherModes = ['bench', 'fuzz', 'list'];
/** These flags repeat tests, or name files that parallel runs would share. */
const droppedFlags = [
  'count',
  'coverprofile',
  'gocoverdir',
  'testlogfile',
  'blockprofile',
  'cpuprofile',
  'memprofile',
  'mutexprofile',
  'trace',
];
const flagsWithValue = new Set(['run', 'skip', 'cpu', ...otherModes, ...droppedFlags]);

export function parseFlags(args: readonly string[]): Flags {
  const values = new Map<string, string>();
  const forwarded: string[] = [];
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, name = '', value] = /^--?test\.(\w+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (arg === '--') forwarded.push(arg, ...rest.splice(0));
    else if (flagsWithValue.has(name)) values.set(name, value ?? rest.shift() ?? '');
    else if (name !== 'v') forwarded.push(arg);
  }
  const mode = otherModes.find((name) => values.get(name));
  if (mode !== undefined)
    throw new TestListingError(`with -${mode}, the command is not a plain test run`);
  const skip = values.get('skip') ?? '';
  // Each value of -cpu is another run of every test.
  const [cpu = ''] = (values.get('cpu') ?? '').split(',');
  return {
    run: values.get('run') ?? '',
    skip,
    forwarded: [
      ...(skip ? [`-test.skip=${skip}`] : []),
      ...(cpu ? [`-test.cpu=${cpu}`] : []),
      ...forwarded,
    ],
  };
}
