// Implements `--trace`. It prints the calls that carry one write through real members, with the
// line at which each file calls the next.
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { rpcs } from '@corral/etcd3';
import { Caller } from '../caller.js';
import type { Call } from '../h2load.js';
import { askProbes, packagesFolder, sourceOf, startProbed } from './probed-trio.js';

/** A stack frame, with the position of its call in the compiled file. */
export type Frame = {
  readonly url: string;
  readonly line: number;
  readonly column: number;
  readonly owner: string;
  readonly name: string;
};

export type Stack = {
  /** A time on the monotonic clock that all processes on the host share. */
  readonly at: bigint;
  readonly frames: readonly Frame[];
  /** The function at which the stack was captured. `file` is undefined for a Node function. */
  readonly stop: { readonly file: string | undefined; readonly name: string };
};

/** One call in a chain. `file` is a source path under packages/. */
type Step = { readonly name: string; readonly file: string | undefined; readonly line?: number };
export type Chain = { readonly member: string; readonly steps: readonly Step[] };
type Span = { readonly from: bigint; readonly to: bigint };

const calls = 20;
/** Lets the members finish one write before the next is sent. */
const pauseMs = 30;

/** Returns the trace as text. */
export async function showTrace(call: Call, folder: string): Promise<string> {
  await using trio = await startProbed(new URL('./trace-probe.js', import.meta.url), folder);
  const leader = await trio.leader();
  const asked = trio.members.find((member) => member !== leader);
  const spans = await putInTurn(asked?.client ?? '', call);
  const seen = await askProbes<Stack[]>(trio, folder);
  const stacks = trio.members
    .flatMap((one, at) => {
      const member = one === leader ? 'leader' : one === asked ? 'follower' : 'other follower';
      return (seen[at] ?? []).map((stack) => ({ ...stack, member }));
    })
    // Drop the pings of idle peer connections.
    .filter((stack) => !isOf(stack, '#onTimer'))
    .sort((one, other) => Number(one.at - other.at));
  // Skip the first call, which opens the connection and creates the key.
  const writes = spans
    .slice(1)
    .map(({ from, to }) => stacks.filter(({ at }) => at >= from && at <= to))
    // Drop the stacks that belong to the end of the previous write.
    .map((all) => all.slice(all.findIndex(({ stop }) => stop.name === 'Proposals.add')))
    .sort((one, other) => one.length - other.length);
  // Prefer a write that did not overlap a Raft tick. On a busy host all of them may, and the tick
  // is then shown too.
  const calm = writes.filter((all) => !all.some((stack) => isOf(stack, '#onTick')));
  const shown = calm[Math.floor(calm.length / 2)] ?? writes[0] ?? [];
  return drawTrace(
    shown
      .filter(({ member }) => member !== 'other follower')
      .map((stack) => ({ member: stack.member, steps: stepsOf(stack) })),
  );
}

function isOf({ frames }: Stack, method: string): boolean {
  return frames.some(({ name }) => name === method);
}

async function putInTurn(url: string, { message }: Call): Promise<Span[]> {
  using caller = new Caller(url);
  const request = rpcs.put.request.decode(message);
  const spans: Span[] = [];
  while (spans.length < calls) {
    const from = process.hrtime.bigint();
    await caller.call(rpcs.put, request);
    spans.push({ from, to: process.hrtime.bigint() });
    await pause(pauseMs);
  }
  return spans;
}

/**
 * Formats call chains with one line per file. Each chain starts at the point where it diverges from
 * the previous one.
 */
export function drawTrace(chains: readonly Chain[]): string {
  const lines: string[] = [];
  const shown = new Set<string>();
  let member = '';
  let before: readonly string[] = [];
  for (const chain of chains) {
    if (chain.member !== member) {
      lines.push(`at the ${chain.member}:`);
      before = [];
    }
    member = chain.member;
    const all = linesOf(chain.steps);
    const isKnown = shown.has(all.join());
    shown.add(all.join());
    const parted = all.findIndex((line, at) => line !== before[at]);
    lines.push(...(isKnown ? [` ${chain.steps.at(-1)?.name}, as above`] : all.slice(parted)));
    before = isKnown ? [] : all;
  }
  return `${lines.join('\n')}\n`;
}

function linesOf(steps: readonly Step[]): string[] {
  const lines: string[] = [];
  let names: string[] = [];
  for (const [at, { name, file, line }] of steps.entries()) {
    const [owner] = name.split('.');
    const isOfSame = names.some((known) => known.startsWith(`${owner}.`));
    if (name !== '') names.push(isOfSame ? name.slice(name.indexOf('.') + 1) : name);
    if (at + 1 < steps.length && steps[at + 1]?.file === file) continue;
    const place =
      file === undefined ? '' : `packages/${file}${line === undefined ? '' : `:${line}`}`;
    const text = `${' '.repeat(lines.length + 1)}${names.join(' > ') || '(a callback)'}`;
    lines.push(`${text.padEnd(60)} ${place}`.trimEnd());
    names = [];
  }
  return lines;
}

function stepsOf({ frames, stop }: Stack): Step[] {
  const steps = frames.flatMap(({ url, line, column, owner, name }) => {
    const file = sourceOf(url);
    if (file === undefined) return [];
    const map = JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')) as SourceMapPayload;
    const found = new SourceMap(map).findEntry(line - 1, column - 1);
    const isMethod = !['', 'Object', 'Module'].includes(owner);
    return {
      name: isMethod && name !== '' ? `${owner}.${name}` : name,
      file,
      line: 'originalLine' in found ? found.originalLine + 1 : 0,
    };
  });
  const file = stop.file && sourceOf(pathToFileURL(join(packagesFolder, stop.file)).href);
  return [...steps, { name: stop.name, file }];
}
