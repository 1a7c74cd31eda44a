// Implements `--trace`. It prints the function calls that one write passes through in real members,
// with their source locations.
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { rpcs } from '@corral/v3-protocol';
import { GrpcClient } from '../clients/grpc-client.js';
import type { GrpcCall } from '../clients/h2load.js';
import {
  collectProbeReports,
  packagesDir,
  toSourcePath,
  startProbedCluster,
} from './probed-cluster.js';

/** A stack frame. `line` and `column` are the position in the compiled file at which it calls the next function. */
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
  readonly tracepoint: { readonly file: string | undefined; readonly name: string };
};

/** `file` is a source path under packages/. */
type Step = { readonly name: string; readonly file: string | undefined; readonly line?: number };
export type Chain = { readonly member: string; readonly steps: readonly Step[] };
type TimeRange = { readonly from: bigint; readonly to: bigint };

const callCount = 20;
/** Lets the members finish one write before the next is sent. */
const pauseMs = 30;

/** Sends `call` to a follower several times, and returns the call trace of a typical write as text. */
export async function showTrace(call: GrpcCall, dir: string): Promise<string> {
  await using cluster = await startProbedCluster(new URL('./trace-probe.js', import.meta.url), dir);
  const leader = await cluster.waitForLeader();
  const follower = cluster.members.find((member) => member !== leader);
  const callRanges = await putSequentially(follower?.clientUrl ?? '', call);
  const stacksByMember = await collectProbeReports<Stack[]>(cluster, dir);
  const stacks = cluster.members
    .flatMap((clusterMember, index) => {
      const member =
        clusterMember === leader
          ? 'leader'
          : clusterMember === follower
            ? 'follower'
            : 'other follower';
      return (stacksByMember[index] ?? []).map((stack) => ({ ...stack, member }));
    })
    // Drop the pings of idle peer connections.
    .filter((stack) => !hasFrame(stack, '#onTimer'))
    .sort((a, b) => Number(a.at - b.at));
  // Skip the first call, which opens the connection and creates the key.
  const writes = callRanges
    .slice(1)
    .map(({ from, to }) => stacks.filter(({ at }) => at >= from && at <= to))
    // Each write starts at `Proposals.add`. Earlier stacks are left over from the previous write.
    .map((writeStacks) =>
      writeStacks.slice(
        writeStacks.findIndex(({ tracepoint }) => tracepoint.name === 'Proposals.add'),
      ),
    )
    .sort((a, b) => a.length - b.length);
  // Prefer a write that did not overlap a Raft tick. On a busy host all of them may, and the tick
  // is then shown too.
  const writesWithoutTicks = writes.filter(
    (writeStacks) => !writeStacks.some((stack) => hasFrame(stack, '#onTick')),
  );
  const typicalWrite =
    writesWithoutTicks[Math.floor(writesWithoutTicks.length / 2)] ?? writes[0] ?? [];
  return formatTrace(
    typicalWrite
      .filter(({ member }) => member !== 'other follower')
      .map((stack) => ({ member: stack.member, steps: toSteps(stack) })),
  );
}

function hasFrame({ frames }: Stack, method: string): boolean {
  return frames.some(({ name }) => name === method);
}

async function putSequentially(url: string, { message }: GrpcCall): Promise<TimeRange[]> {
  using client = new GrpcClient(url);
  const request = rpcs.put.request.decode(message);
  const callRanges: TimeRange[] = [];
  while (callRanges.length < callCount) {
    const from = process.hrtime.bigint();
    await client.call(rpcs.put, request);
    callRanges.push({ from, to: process.hrtime.bigint() });
    await pause(pauseMs);
  }
  return callRanges;
}

/**
 * Formats call chains as a tree, with one line for the consecutive calls within a file. Leading
 * lines that a chain shares with the previous chain are omitted.
 */
export function formatTrace(chains: readonly Chain[]): string {
  const lines: string[] = [];
  const printedChains = new Set<string>();
  let member = '';
  let previousLines: readonly string[] = [];
  for (const chain of chains) {
    if (chain.member !== member) {
      lines.push(`at the ${chain.member}:`);
      previousLines = [];
    }
    member = chain.member;
    const chainLines = formatChain(chain.steps);
    const isRepeated = printedChains.has(chainLines.join());
    printedChains.add(chainLines.join());
    const firstDifference = chainLines.findIndex((line, index) => line !== previousLines[index]);
    lines.push(
      ...(isRepeated
        ? [` ${chain.steps.at(-1)?.name}, as above`]
        : chainLines.slice(firstDifference)),
    );
    previousLines = isRepeated ? [] : chainLines;
  }
  return `${lines.join('\n')}\n`;
}

function formatChain(steps: readonly Step[]): string[] {
  const lines: string[] = [];
  let names: string[] = [];
  for (const [index, { name, file, line }] of steps.entries()) {
    const [owner] = name.split('.');
    const hasSameOwner = names.some((previousName) => previousName.startsWith(`${owner}.`));
    if (name !== '') names.push(hasSameOwner ? name.slice(name.indexOf('.') + 1) : name);
    if (index + 1 < steps.length && steps[index + 1]?.file === file) continue;
    const location =
      file === undefined ? '' : `packages/${file}${line === undefined ? '' : `:${line}`}`;
    const text = `${' '.repeat(lines.length + 1)}${names.join(' > ') || '(a callback)'}`;
    lines.push(`${text.padEnd(60)} ${location}`.trimEnd());
    names = [];
  }
  return lines;
}

function toSteps({ frames, tracepoint }: Stack): Step[] {
  const steps = frames.flatMap(({ url, line, column, owner, name }) => {
    const file = toSourcePath(url);
    if (file === undefined) return [];
    const map = JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')) as SourceMapPayload;
    const entry = new SourceMap(map).findEntry(line - 1, column - 1);
    const isMethod = !['', 'Object', 'Module'].includes(owner);
    return {
      name: isMethod && name !== '' ? `${owner}.${name}` : name,
      file,
      line: 'originalLine' in entry ? entry.originalLine + 1 : 0,
    };
  });
  const file =
    tracepoint.file && toSourcePath(pathToFileURL(join(packagesDir, tracepoint.file)).href);
  return [...steps, { name: tracepoint.name, file }];
}
