// Reads the host's process table for information that process groups do not provide. It finds the
// unit invocation that a process belongs to, even if the process is in a new session, and its ID
// inside the unit's PID namespace. (proc(5))
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

/**
 * The IDs of the program behind a started process: `pid` on the host, and `inside` in the program's
 * PID namespace.
 */
export type ProgramIds = { readonly pid: number; readonly inside: number };

export type ListedProcess = ProgramIds & {
  readonly parent: number;
  readonly group: number;
};

/** A process's environment reads as empty only briefly, unless the process has to wait for a CPU at that moment. */
const quickLooks = 100;
const looksMax = 300;
const nothing = new Int32Array(new SharedArrayBuffer(4));

/** Finds the processes that were started with this INVOCATION_ID in their environment. Excludes zombies. */
export function processesOf(invocation: string): readonly ListedProcess[] {
  const mark = `INVOCATION_ID=${invocation}`;
  return pids().flatMap((pid) => {
    const found = environmentOf(pid).includes(mark) ? readProcess(pid) : undefined;
    return found === undefined ? [] : [found];
  });
}

/** Retries on an empty result, because a process briefly shows no environment during exec. */
function environmentOf(pid: number): readonly string[] {
  for (let looks = 0; looks < looksMax; looks += 1) {
    const text = read(pid, 'environ');
    if (text === undefined) return [];
    if (text !== '') return text.split('\0');
    if (hasNoEnvironment(pid)) return [];
    // Sleep, because the process may be waiting for the CPU that this loop occupies.
    if (looks >= quickLooks) Atomics.wait(nothing, 0, 0, 1);
  }
  return [];
}

/** Whether the process has exited, is a kernel thread, or was started with an empty environment. */
function hasNoEnvironment(pid: number): boolean {
  const fields = statOf(pid);
  const [state = 'X'] = fields;
  const [flags, code, start, end] = [fields[6], fields[23], fields[47], fields[48]].map(Number);
  const isOfKernel = ((flags ?? 0) & 0x0020_0000) !== 0;
  // A new program's environment is also empty while the kernel sets it up. Its code address is set
  // only after that.
  const isEmpty = start === end && end !== 0 && code !== 0;
  return state === 'Z' || state === 'X' || isOfKernel || isEmpty;
}

/** Returns undefined if the process has exited. */
export function readFamily(pid: number): Pick<ListedProcess, 'parent' | 'group'> | undefined {
  const [state, parent, group] = statOf(pid);
  if (state === undefined || state === 'Z' || state === 'X') return undefined;
  return { parent: Number(parent), group: Number(group) };
}

function readProcess(pid: number): ListedProcess | undefined {
  const family = readFamily(pid);
  if (family === undefined) return undefined;
  const numbers = /^NSpid:(.*)$/m
    .exec(read(pid, 'status') ?? '')?.[1]
    ?.trim()
    .split(/\s+/);
  const inside = Number(numbers?.at(-1) ?? pid);
  return { pid, inside, ...family };
}

/** Finds the process whose ID is `inside` in the PID namespace of `referencePid`. */
export function findBeside(other: number, inside: number): ListedProcess | undefined {
  const space = spaceOf(other);
  if (space === undefined) return undefined;
  const isIt = (pid: number): boolean =>
    spaceOf(pid) === space && readProcess(pid)?.inside === inside;
  const found = pids().find(isIt);
  return found === undefined ? undefined : readProcess(found);
}

function spaceOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`);
  } catch {
    return undefined;
  }
}

export function pids(): readonly number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** Returns the fields of /proc/PID/stat, starting with the state, which is the third one. */
function statOf(pid: number): readonly string[] {
  const stat = read(pid, 'stat');
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
}

function read(pid: number, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // The process has exited, or belongs to another user.
    return undefined;
  }
}
