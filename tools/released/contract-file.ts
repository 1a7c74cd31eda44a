// Reads and writes contract.txt. Each section is a heading, such as "flags corral up", followed by
// indented lines of comma-separated items.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listContract, mergeContracts } from './contract.js';
import type { Contract } from './contract.js';
import type { ExportKind } from './exports.js';

/** The union of the contracts of `releases`, which are listed from oldest to newest. */
export type ReleasedContract = Contract & { readonly releases: readonly string[] };

const contractPath = join(import.meta.dirname, 'contract.txt');
const header = `# What later versions must keep of the releases. Written by record-release.js.
# Review changes with \`git diff --word-diff\`. A JSON field without a type was null.`;
const lineLengthMax = 120;

export function readReleasedContract(): ReleasedContract {
  return parseContract(readFileSync(contractPath, 'utf8'));
}

/** Merges the built checkout at `root` into the contract file, and returns the file's path. */
export async function recordRelease(root: string, name: string): Promise<string> {
  const released = readReleasedContract();
  const contract = mergeContracts(released, await listContract(root, released));
  const releases = [...new Set([...released.releases, name])];
  writeFileSync(contractPath, formatContract({ ...contract, releases }));
  return contractPath;
}

export function parseContract(text: string): ReleasedContract {
  let releases: readonly string[] = [];
  const exports: Record<string, Record<string, ExportKind>> = {};
  const members: Record<string, readonly string[]> = {};
  const programs: Record<string, readonly string[]> = {};
  const responses: Record<string, readonly string[]> = {};
  for (const section of text.trim().split(/\n+(?=\S)/)) {
    if (section.startsWith('#')) continue;
    const [heading = '', ...lines] = section.split('\n');
    const [keyword = ''] = heading.split(' ');
    const subject = heading.slice(keyword.length + 1);
    const items = lines.flatMap((line) => line.trim().split(', '));
    if (keyword === 'releases') releases = items;
    else if (keyword === 'members') members[subject] = items;
    else if (keyword === 'flags') programs[subject] = items;
    else if (keyword === 'response') responses[subject] = items;
    else if (keyword === 'values' || keyword === 'types') {
      const kinds = (exports[subject] ??= {});
      for (const name of items) kinds[name] = keyword === 'values' ? 'value' : 'type';
    } else throw new Error(`cannot parse the contract: unknown heading "${heading}"`);
  }
  return { releases, exports, members, programs, responses };
}

export function formatContract(contract: ReleasedContract): string {
  const exportSections = sortEntries(contract.exports).flatMap(([entry, kinds]) =>
    (['value', 'type'] as const).flatMap((kind) => {
      const names = Object.keys(kinds).filter((name) => kinds[name] === kind);
      return names.length === 0 ? [] : [formatSection(`${kind}s ${entry}`, names.sort())];
    }),
  );
  const formatLists = (
    keyword: string,
    lists: Contract['members' | 'programs' | 'responses'],
  ): string =>
    sortEntries(lists)
      .map(([subject, items]) => formatSection(`${keyword} ${subject}`, [...items].sort()))
      .join('\n');
  const parts = [
    header,
    formatSection('releases', contract.releases),
    exportSections.join('\n'),
    formatLists('members', contract.members),
    formatLists('flags', contract.programs),
    formatLists('response', contract.responses),
  ];
  return `${parts.join('\n\n')}\n`;
}

function sortEntries<T>(record: Readonly<Record<string, T>>): [string, T][] {
  return Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1));
}

function formatSection(heading: string, items: readonly string[]): string {
  const lines: string[] = [];
  for (const item of items) {
    const extendedLine = `${lines.at(-1)}, ${item}`;
    if (lines.length > 0 && extendedLine.length <= lineLengthMax) lines.splice(-1, 1, extendedLine);
    else lines.push(`  ${item}`);
  }
  return [heading, ...lines].join('\n');
}
