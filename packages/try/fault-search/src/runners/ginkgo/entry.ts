// Inspects a test binary and its source. Finds the Go test that calls Ginkgo's RunSpecs, and the options that the
// binary was built with.
import { createReadStream } from 'node:fs';
import type { TestBinary } from '../go/build.js';
import { readTestSources } from './packages.js';

/**
 * A binary that contains this function name uses Ginkgo 2. Go keeps function names for stack traces, even in a
 * stripped binary. The name in Ginkgo 1 has no `/v2`.
 */
const runSpecsSymbol = 'github.com/onsi/ginkgo/v2.RunSpecs';
const typicalEntryName = /Suite|Ginkgo|Specs|Controllers?$|APIs?$|E2[Ee]/;

type Candidates = {
  /** The Go tests that may call RunSpecs, the most likely one first. */
  readonly names: readonly string[];
  /** Whether the call of RunSpecs was found in the source of these tests. Otherwise, the names are guesses. */
  readonly isFromSource: boolean;
};

export async function findEntryCandidates(binary: TestBinary): Promise<Candidates> {
  if (!(await hasGinkgo(binary.path))) return { names: [], isFromSource: false };
  const tests = binary.tests.map(({ name }) => name).filter((name) => name.startsWith('Test'));
  const callers = findRunSpecsCallers(binary.directory).filter((name) => tests.includes(name));
  if (callers.length > 0) return { names: [...new Set(callers)], isFromSource: true };
  const rank = (name: string): number => (typicalEntryName.test(name) ? 0 : 1);
  return { names: tests.toSorted((a, b) => rank(a) - rank(b)), isFromSource: false };
}

export const hasGinkgo = (path: string): Promise<boolean> => contains(path, runSpecsSymbol);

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

function findRunSpecsCallers(directory: string): string[] {
  return readTestSources(directory)
    .flatMap((source) => source.split(/^func /m))
    .filter((body) => /\bRunSpecs\w*\(/.test(body.replace(/^\s*\/\/.*/gm, '')))
    .map((body) => body.slice(0, body.indexOf('(')));
}
