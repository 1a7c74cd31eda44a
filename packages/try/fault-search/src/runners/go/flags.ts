// Splits the arguments of a test binary into its test filters, and the arguments to pass on when running one test.
import { TestListingError } from '../runner.js';

type Flags = {
  readonly run: string;
  readonly skip: string;
  readonly forwarded: readonly string[];
};

const otherModes = ['bench', 'fuzz', 'list'];
/** The flags to remove. They repeat tests, or name files that parallel runs would share. */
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
/** Matches the flags that, by convention, make Go tests overwrite their golden files. */
const goldenFlag = /^--?update(-golden)?(=true)?$/;
const flagsWithValue = new Set(['run', 'skip', 'cpu', ...otherModes, ...droppedFlags]);

export function parseFlags(args: readonly string[]): Flags {
  const values = new Map<string, string>();
  const forwarded: string[] = [];
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, name = '', value] = /^--?test\.(\w+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (arg === '--') forwarded.push(arg, ...rest.splice(0));
    else if (flagsWithValue.has(name)) values.set(name, value ?? rest.shift() ?? '');
    else if (name !== 'v' && !goldenFlag.test(arg)) forwarded.push(arg);
  }
  const mode = otherModes.find((name) => values.get(name));
  if (mode !== undefined)
    throw new TestListingError(`with -${mode}, the command is not a plain test run`);
  const skip = values.get('skip') ?? '';
  // Keep only the first value of -cpu, because Go runs every test once for each value.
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
