// Runs ps and parses its output, with the options and columns that macOS and Linux have in common.
import type { ProcessStatus } from './operating-system.js';
import { runSystemTool } from './system-tool.js';

export type PsRow = ProcessStatus & { readonly commandLine: string };

/** Both the name and the command line may contain spaces, so the PID is repeated between them. */
const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart', 'ucomm', 'pid', 'args'];
const rowPattern =
  /^ *(\d+) +(\d+) +(\d+) +(\S+) +\w{3} (\w{3} +\d+ [\d:]{8} \d{4}) +(.*?) +\1(?: +(.*))?$/s;

/** With `showsEnvironment`, the environment follows each command line, and the names are not usable. */
export function runPs(pids: readonly number[] | 'all', showsEnvironment = false): readonly PsRow[] {
  // Pass the flags as the first argument and without a dash. Only then does `e` show the environment on both
  // Linux and macOS.
  const flags = showsEnvironment ? 'wwe' : 'ww';
  const selection =
    pids === 'all' ? [`ax${flags}`] : [flags, '-p', [...new Set([process.pid, ...pids])].join(',')];
  const format = columns.flatMap((column) => ['-o', `${column}=`]);
  const rows = parsePs(runSystemTool('ps', [...selection, ...format]));
  // Treat output that lacks the current process as a failure, because the ps of macOS exits with 0 even if it
  // cannot read the kernel's process table.
  if (!rows.some(({ pid }) => pid === process.pid))
    throw new Error('cannot list processes: the output of ps lacks the current process');
  return pids === 'all' ? rows : rows.filter(({ pid }) => pids.includes(pid));
}

export function parsePs(output: string): readonly PsRow[] {
  return output.split('\n').flatMap((line) => {
    const [, pid, parentPid, groupId, state = '', start, name = '', commandLine = ''] =
      rowPattern.exec(line) ?? [];
    if (start === undefined) return [];
    const isZombie = state.startsWith('Z');
    return {
      pid: Number(pid),
      parentPid: Number(parentPid),
      sessionId: Number(groupId),
      startTime: Date.parse(`${start} UTC`) / 1000,
      name,
      isZombie,
      // A zombie has not fully exited while it still has several threads, which ps marks with `l`.
      hasExited: isZombie && !state.includes('l'),
      commandLine: commandLine.trimEnd(),
    };
  });
}

/** ps joins the arguments with spaces. This restores only the program's path, which ends with the name. */
export function splitCommandLine({ name, commandLine, isZombie }: PsRow): readonly string[] {
  // Return no arguments if ps could not read them. It then prints nothing, or a placeholder such as `(name)`.
  if (isZombie || ['', `(${name})`, `[${name}]`].includes(commandLine)) return [];
  const words = commandLine.split(' ');
  for (let count = 1; commandLine.startsWith('/') && count <= words.length; count++) {
    const path = words.slice(0, count).join(' ');
    if (/ [-./]/.test(path)) break;
    if (path.slice(path.lastIndexOf('/') + 1).startsWith(name))
      return [path, ...words.slice(count)];
  }
  return words;
}

/** `extended` is the same process's row with the environment. Returns undefined if the process has changed in between. */
export function extractEnvironment(row: PsRow, extended: PsRow): readonly string[] | undefined {
  if (
    extended.startTime !== row.startTime ||
    !`${extended.commandLine} `.startsWith(`${row.commandLine} `)
  )
    return undefined;
  const text = extended.commandLine.slice(row.commandLine.length).trimStart();
  return text === '' ? [] : text.split(/ (?=[^\s=/]+=)/);
}
