// Analyzes a dump of all goroutines, to find the code that sent a request, and to decide whether the test would
// notice if that request failed.
import { tryOrUndefined } from '@corral/kit';
import type { RecordedRequest, RequestCaller } from '@corral/fault-proxy';
import { readProjectFile } from '../files.js';
import { isProjectFrame, isTestFrame, parseGoroutines } from '../go-panic.js';
import type { Frame, Goroutine } from '../go-panic.js';
import { hasApplicationCode, listTestFiles, readSourceLine, resolveLocation } from './source.js';
import type { SourceRoots } from './source.js';

type Call = Pick<RequestCaller, 'errorPath' | 'entry'> & {
  readonly application: readonly Frame[];
  /** Whether test code is closer to the etcd client than any application code. */
  readonly isFromTest: boolean;
};

const framesMax = 3;
const etcdClient = /(?:^|\/)(?:go\.etcd\.io|github\.com\/(?:coreos|etcd-io))\/etcd\//;
const transport =
  /(?:^|\/)(?:google\.golang\.org|golang\.org\/x|go\.opentelemetry\.io|github\.com\/grpc-ecosystem)\//;
const httpCall = /^net\/http\.\(\*(?:persistConn|http2ClientConn)\)\.roundTrip$/i;
const rpcNames: Readonly<Record<string, string>> = { Get: 'Range', Delete: 'DeleteRange' };
const failingCall =
  /\.(?:Error|Fatal|Fail)\w*\((?!\))|\b(?:assert|require)\.|(?:Expect|Assert|Check|NoError|panic)\w*\(/;

export function identifyCaller(
  dump: string,
  { name, sort }: Pick<RecordedRequest, 'name' | 'sort'>,
  roots: SourceRoots,
): RequestCaller {
  const goroutines = parseGoroutines(dump.split('\n'));
  const findCalls = (pattern: RegExp): readonly Call[] =>
    goroutines
      .filter(({ frames }) => frames.some((frame) => pattern.test(frame.name)))
      .flatMap((goroutine) => extendByCreators(goroutine, goroutines))
      .map((goroutine) => describeCall(goroutine, roots));
  const [operation = ''] = /^\w+/.exec(name) ?? [];
  const rpc = String.raw`pb\.\(\*\w+Client\)\.${rpcNames[operation] ?? operation}$`;
  const isStream = sort === 'event' || sort === 'renewal';
  const rpcCalls = isStream
    ? []
    : findCalls(sort === 'watch' ? /v3\.\(\*watcher\)\.Watch$/ : new RegExp(rpc));
  const isTestOnly = (call: Call): boolean => call.isFromTest && call.application.length === 0;
  if (
    rpcCalls.length > 0 &&
    rpcCalls.every(isTestOnly) &&
    hasApplicationCode(roots) &&
    !mayHaveSubprocess(dump, roots)
  )
    return { frames: [], isTest: true };

  // If no gRPC call matches, look for HTTP calls. Ignore those from the test code, because they may go to the
  // application instead of etcd.
  const calls =
    isStream || rpcCalls.length > 0
      ? rpcCalls
      : findCalls(httpCall).filter((call) => !isTestOnly(call));
  // If the request may come from a background goroutine, check all of the test's current calls for a discarded
  // error. Any of those calls could return the request's error.
  const isBackground = calls.length === 0 || calls.some(({ entry }) => entry === undefined);
  const testGoroutines = goroutines.filter(({ frames }) => frames.some(isTestFrame));
  const mayDiscard =
    goroutines.length === 0 ||
    calls.some((call) => call.isFromTest) ||
    (isBackground
      ? [...calls, ...testGoroutines.map((goroutine) => describeCall(goroutine, roots))]
      : calls
    ).some(({ errorPath }) => errorPath === 'discarded');
  const frames = calls.map(({ application }) => listShownFrames(application, roots));
  const isOneSite = new Set(frames.map((list) => JSON.stringify(list))).size === 1;
  return {
    frames: isOneSite ? (frames[0] ?? []) : [],
    entry: calls.length === 1 ? calls[0]?.entry : undefined,
    errorPath: mayDiscard ? 'discarded' : calls[0]?.errorPath,
  };
}

/** Returns whether a frame is the application's. The others are test code, or part of a framework or client. */
export function isApplicationFrame(frame: Frame, roots: SourceRoots): boolean {
  return isUserFrame(frame) && !isTestCode(frame, roots);
}

/**
 * Whether the test may have started another process. A goroutine dump does not show the calls of such a process,
 * which may have sent the same kind of request as the test.
 */
function mayHaveSubprocess(dump: string, { directory }: SourceRoots): boolean {
  const importsExec = (path: string): boolean => readProjectFile(path).includes('"os/exec"');
  return (
    /^os\/exec\./m.test(dump) ||
    tryOrUndefined(() => listTestFiles(directory).some(importsExec)) === true
  );
}

function isUserFrame(frame: Frame): boolean {
  return isProjectFrame(frame) && !etcdClient.test(frame.name) && !transport.test(frame.name);
}

function isTestCode(frame: Frame, roots: SourceRoots): boolean {
  if (!isUserFrame(frame)) return false;
  return isTestFrame(frame) || /\btesting\.(?:TB?|B)\b/.test(readSignature(frame, roots) ?? '');
}

/**
 * Appends the stack of a goroutine's creator to its own stack, if the creator is still in the function that has
 * the `go` statement. Before Go 1.21, a dump names only that function and not the creator's ID, so there may be
 * several results.
 */
function extendByCreators(goroutine: Goroutine, all: readonly Goroutine[]): readonly Goroutine[] {
  const { id, creatorId, frames } = goroutine;
  const creator = frames.at(-1);
  if (creator === undefined || frames.some(isTestFrame)) return [goroutine];
  const extended = all.flatMap((parent) => {
    if (creatorId === undefined ? parent.id === id : parent.id !== creatorId) return [];
    const index = parent.frames.findIndex(({ name }) => name === creator.name);
    if (index === -1 || index === parent.frames.length - 1) return [];
    return { ...parent, frames: [...frames, ...parent.frames.slice(index + 1)] };
  });
  return extended.length > 0 ? extended : [goroutine];
}

function describeCall({ id, frames }: Goroutine, roots: SourceRoots): Call {
  const userFrames = frames.filter(isUserFrame);
  const isTest = userFrames.map((frame) => isTestCode(frame, roots));
  const application = userFrames.filter((_, i) => isTest[i] !== true);
  const call = { application, isFromTest: isTest[0] === true };
  const boundary = isTest.findIndex((value, i) => value && isTest[i - 1] === false);
  const [callee, caller] = [userFrames[boundary - 1], userFrames[boundary]];
  if (callee === undefined || caller === undefined) return call;
  const entry = { name: callee.name, thread: id };
  const isForeground = frames.slice(0, -1).some(({ name }) => name === 'testing.tRunner');
  if (!/error/i.test(readSignature(callee, roots) ?? 'error'))
    return { ...call, entry, errorPath: isForeground ? 'none' : undefined };

  const { code = [], index = 0 } = readSourceLine(caller, roots) ?? {};
  const line = code[index] ?? '';
  const calleeName = /\w*$/.exec(callee.name.replace('[...]', ''))?.[0];
  const usesResult = new RegExp(
    String.raw`(?<!\b_) :?= (?!func)|\breturn |(?:\(|, )[\w.]*\b${calleeName}\(`,
  ).test(line);
  // Outside the test's main goroutine, an error only counts as checked if a call that fails the test follows.
  // The goroutine may otherwise just log the error, or send it to a channel that the test reads too late.
  const isChecked = isForeground || failingCall.test(code.slice(index, index + 3).join('\n'));
  return { ...call, entry, errorPath: usesResult && isChecked ? 'checked' : 'discarded' };
}

/** Returns the signature of the top-level function around a frame, or undefined without its source. */
function readSignature(frame: Frame, roots: SourceRoots): string | undefined {
  const { code = [], index = 0 } = readSourceLine(frame, roots) ?? {};
  const start = code.slice(0, index + 1).findLastIndex((line) => line.startsWith('func '));
  return start === -1 ? undefined : /^.*? \{/s.exec(code.slice(start, index + 1).join('\n'))?.[0];
}

/**
 * Selects the stack frames to show in a report. Frames in dependencies are only used if there are none in the
 * user's directory.
 */
function listShownFrames(frames: readonly Frame[], roots: SourceRoots): RequestCaller['frames'] {
  const located = frames.map((frame) => ({
    file: resolveLocation(frame, roots).file ?? frame.file,
    line: frame.line,
  }));
  const userFrames = located.filter(({ file }) => !/^\/|(?:^|\/)vendor\/|@v\d/.test(file));
  return (userFrames.length > 0 ? userFrames : located).slice(0, framesMax);
}
