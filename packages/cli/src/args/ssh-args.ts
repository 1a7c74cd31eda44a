// Separates the options of ssh(1) from Corral's on the command line of `corral ssh`.

/** A hidden, repeatable option. Each of its values is passed to ssh as one argument. */
export const sshOption = '--ssh-option';

const sshValueOptions = 'BbcDEeFIiJLlmOopQRSWw';
const sshBooleanOptions = '46AaCfGgKkMNnqsTtVvXxYy';
/** `-n` selects the cluster. `-q` and `-v` apply to both Corral and ssh. */
const [nameOption, sharedOptions] = ['-n', ['-q', '-v']];

/**
 * Wraps each argument that is meant for ssh(1) as `--ssh-option=ARG`, in a command line of the form
 * `ssh [OPTION...] NODE [OPTION...] [--] [COMMAND...]`. Unknown options are left for commander to
 * reject. Other commands are returned unchanged.
 */
export function wrapSshOptions(args: readonly string[]): readonly string[] {
  if (args[0] !== 'ssh') return args;
  const result = ['ssh'];
  let hasNode = false;
  for (let i = 1; i < args.length; i += 1) {
    const arg = args[i] ?? '';
    const isPositional = !arg.startsWith('-') || arg === '-';
    if (arg === '--' || (isPositional && hasNode)) return [...result, ...args.slice(i)];
    if (isPositional) {
      result.push(arg);
      hasNode = true;
    } else if (arg === nameOption || arg === '--name') {
      result.push(arg, ...args.slice(i + 1, i + 2));
      i += 1;
    } else {
      const count = countSshArgs(arg);
      if (count === 0 || sharedOptions.includes(arg)) result.push(arg);
      const sshArgs = args.slice(i, i + count);
      result.push(...sshArgs.map((sshArg) => `${sshOption}=${sshArg}`));
      i += Math.max(0, count - 1);
    }
  }
  return result;
}

/**
 * Returns how many arguments an ssh option spans: 0 if `arg` is not one, and 2 if its value
 * follows, as in `-L 80:a:80` or `-fNL 80:a:80`.
 */
function countSshArgs(arg: string): 0 | 1 | 2 {
  if (arg.startsWith('--') || arg.startsWith(nameOption)) return 0;
  for (const [i, letter] of Array.from(arg.slice(1)).entries()) {
    if (sshValueOptions.includes(letter)) return i + 2 === arg.length ? 2 : 1;
    if (!sshBooleanOptions.includes(letter)) return 0;
  }
  return 1;
}
