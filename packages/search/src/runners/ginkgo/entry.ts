// What the files of a test binary tell: which test may call RunSpecs, and how it was built.
import { createReadStream } from 'node:fs';
import type { TestBinary } from '../go/build.js';
import { testSourcesIn } from './packages.js';

/** Go keeps the names of functions for stack traces, also in a stripped binary. Ginkgo 1 has no `/v2`. */
const runSpecs = 'github.com/onsi/ginkgo/v2.RunSpecs';
const usualName = /Suite|Ginkgo|Specs|Controllers?$|APIs?$|E2[Ee]/;

export type Candidates = {
  /** The most likely first. */
  readonly names: readonly string[];
  /** The source shows the call, so that no other test has to be tried. */
  readonly isFromSource: boolean;
};

export async function candidatesOf(binary: TestBinary): Promise<Candidates> {
  if (!(await hasGinkgo(binary.path))) return { names: [], isFromSource: false };
  const tests = binary.tests.map(({ name }) => name).filter((name) => name.startsWith('Test'));
  const callers = callersIn(binary.directory).filter((name) => tests.includes(name));
  if (callers.length > 0) return { names: [...new Set(callers)], isFromSource: true };
  const rank = (name: string): number => (usualName.test(name) ? 0 : 1);
  return { names: tests.toSorted((a, b) => rank(a) - rank(b)), isFromSource: false };
}

export const hasGinkgo = (path: string): Promise<boolean> => contains(path, runSpecs);

export const hasRaceDetector = (path: string): Promise<boolean> =>
  contains(path, 'ThreadSanitizer');

async function contains(path: string, text: string): Promise<boolean> {
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of createReadStream(path, { highWaterMark: 1 << 20 })) {
    const bytes = Buffer.concat([tail, chunk as Buffer]);
    if (bytes.includes(text)) return true;
    tail = bytes.subarray(-text.length);
  }
  return false;
}

function callersIn(directory: string): string[] {
  return testSourcesIn(directory)
    .flatMap((source) => source.split(/^func /m))
    .filter((body) => /\bRunSpecs\w*\(/.test(body.replace(/^\s*\/\/.*/gm, '')))
    .map((body) => body.slice(0, body.indexOf('(')));
}
