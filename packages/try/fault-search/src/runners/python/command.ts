// Finds the Python module that a command line runs.
import { basename } from 'node:path';

type ModuleCommand = {
  /** The part of the command before `-m`: an optional launcher, the interpreter and its flags. */
  readonly interpreter: readonly string[];
  /** True with `-I` or `-E`, which make the interpreter ignore PYTHONPATH. */
  readonly ignoresEnvironment: boolean;
  readonly module: string;
  readonly args: readonly string[];
};

const interpreterPattern = /^(python|pypy)(3(\.\d+t?)?)?$/;
const launcherPattern = /^(uv|poetry|pipenv|pdm)$/;
/** Matches flags without a value, followed by at most one flag with a value: `-B`, `-uWerror`, `-Bm`. */
const flagGroupPattern = /^-([bBdEIOPqRsSuv]*)(?:([WXm])(.*))?$/;

/** Returns the index of the program that a launcher such as `uv run` starts, or 0 without a launcher. */
export function findProgramIndex(command: readonly string[]): number {
  if (!launcherPattern.test(basename(command[0] ?? '')) || command[1] !== 'run') return 0;
  // Only skip the options that are known to have no separate value. Another option's value could be mistaken for
  // the program, as in `uv run --with pytest tox`.
  const optionPattern = /^--([\w-]+=.*|frozen|locked|no-sync|offline|all-extras|all-groups|dev|)$/;
  return command.findIndex((arg, index) => index > 1 && !optionPattern.test(arg));
}

/** Parses a command of the form `python [FLAGS] -m MODULE`. Returns undefined for any other command. */
export function parseModuleCommand(command: readonly string[]): ModuleCommand | undefined {
  const start = findProgramIndex(command);
  if (!interpreterPattern.test(basename(command[start] ?? ''))) return undefined;
  let ignoresEnvironment = false;
  for (let index = start + 1; index < command.length; index++) {
    const match = flagGroupPattern.exec(command[index] ?? '');
    if (match === null || match[0] === '-') return undefined;
    const [, switches = '', flagWithValue, value = ''] = match;
    ignoresEnvironment ||= /[EI]/.test(switches);
    if (flagWithValue === 'm') {
      const interpreter = [
        ...command.slice(0, index),
        ...(switches === '' ? [] : [`-${switches}`]),
      ];
      const [module = '', ...args] = [
        ...(value === '' ? [] : [value]),
        ...command.slice(index + 1),
      ];
      return { interpreter, ignoresEnvironment, module, args };
    }
    if (flagWithValue !== undefined && value === '') index++;
  }
  return undefined;
}
