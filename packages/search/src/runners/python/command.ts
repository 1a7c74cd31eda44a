// Finds the Python module that a command line runs.
import { basename } from 'node:path';

export type ModuleCommand = {
  /** All words before the module's name or `-m`: a launcher, the interpreter and its flags. */
  readonly interpreter: readonly string[];
  /** `-I` or `-E`: the interpreter does not read PYTHONPATH. */
  readonly ignoresEnvironment: boolean;
  readonly module: string;
  readonly args: readonly string[];
};

const interpreterName = /^(python|pypy)(3(\.\d+t?)?)?$/;
const launcherName = /^(uv|poetry|pipenv|pdm)$/;
/** Flags without a value, then at most one with a value: `-B`, `-uWerror`, `-Bm`. */
const flagGroup = /^-([bBdEIOPqRsSuv]*)(?:([WXm])(.*))?$/;

/** The index of the program that a launcher such as `uv run` starts, or else 0. */
export function programIndex(command: readonly string[]): number {
  if (!launcherName.test(basename(command[0] ?? '')) || command[1] !== 'run') return 0;
  // Any other option may have a value that looks like the program: `uv run --with pytest tox`.
  const option = /^--([\w-]+=.*|frozen|locked|no-sync|offline|all-extras|all-groups|dev|)$/;
  return command.findIndex((word, at) => at > 1 && !option.test(word));
}

/** Undefined unless the command is `python [FLAGS] -m MODULE`. */
export function moduleCommand(command: readonly string[]): ModuleCommand | undefined {
  const start = programIndex(command);
  if (!interpreterName.test(basename(command[start] ?? ''))) return undefined;
  let ignoresEnvironment = false;
  for (let at = start + 1; at < command.length; at++) {
    const match = flagGroup.exec(command[at] ?? '');
    if (match === null || match[0] === '-') return undefined;
    const [, plain = '', letter, value = ''] = match;
    ignoresEnvironment ||= /[EI]/.test(plain);
    if (letter === 'm') {
      const interpreter = [...command.slice(0, at), ...(plain === '' ? [] : [`-${plain}`])];
      const [module = '', ...args] = [...(value === '' ? [] : [value]), ...command.slice(at + 1)];
      return { interpreter, ignoresEnvironment, module, args };
    }
    if (letter !== undefined && value === '') at++;
  }
  return undefined;
}
