// The processes of this machine, for what groups do not tell: which start of a unit a process comes from,
// whoever made it a session of its own, and how it is numbered where the unit runs. (proc(5))
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

/** What runs for a process that was started: on this machine, and as it is numbered where it runs. */
export type ProgramIds = { readonly pid: number; readonly inside: number };

export type ListedProcess = ProgramIds & {
  readonly parent: number;
  readonly group: number;
};

/** The moment in which a process has no environment is short, unless it has to wait for a processor meanwhile. */
const quickLooks = 100;
const looksMax = 300;
const nothing = new Int32Array(new SharedArrayBuffer(4));

/** Those with this INVOCATION_ID in the environment that they were started with; no zombies. */
export function processesOf(invocation: string): readonly ListedProcess[] {
  const mark = `INVOCATION_ID=${invocation}`;
  return pids().flatMap((pid) => {
    const found = environmentOf(pid).includes(mark) ? readProcess(pid) : undefined;
    return found === undefined ? [] : [found];
  });
}

/** A process that is about to become another program shows none for a moment. */
function environmentOf(pid: number): readonly string[] {
  for (let looks = 0; looks < looksMax; looks += 1) {
    const text = read(pid, 'environ');
    if (text === undefined) return [];
    if (text !== '') return text.split('\0');
    if (hasNoEnvironment(pid)) return [];
    // It may be ours that it waits for.
    if (looks >= quickLooks) Atomics.wait(nothing, 0, 0, 1);
  }
  return [];
}

/** It has ended, belongs to the kernel, or was started with none. */
function hasNoEnvironment(pid: number): boolean {
  const fields = statOf(pid);
  const [state = 'X'] = fields;
  const [flags, code, start, end] = [fields[6], fields[23], fields[47], fields[48]].map(Number);
  const isOfKernel = ((flags ?? 0) & 0x0020_0000) !== 0;
  // The environment of a new program is empty while the kernel lays it out. The address of its code comes after that.
  const isEmpty = start === end && end !== 0 && code !== 0;
  return state === 'Z' || state === 'X' || isOfKernel || isEmpty;
}

/** Undefined when it has ended. */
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

/** By its number among the process ids that another one sees. */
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

/** From the state on, which is the third field. */
function statOf(pid: number): readonly string[] {
  const stat = read(pid, 'stat');
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
}

function read(pid: number, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // It has ended, or is somebody else's.
    return undefined;
  }
}
