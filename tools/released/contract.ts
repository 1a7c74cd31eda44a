// The contract of a release: the exports, flags and responses that users rely on. It is recorded
// once for each release, and all later builds are compared with it.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listResponseShapes } from './responses.js';
import type { ResponseShapes } from './responses.js';
import { listExports } from './exports.js';
import type { Exports } from './exports.js';
import { listCommandFlags } from './programs.js';
import type { FlagsByCommand } from './programs.js';

export type Contract = {
  readonly exports: Exports;
  readonly programs: FlagsByCommand;
  /** The response shapes, under the name that the recorded contract files use. */
  readonly answers: ResponseShapes;
};

const contractsDir = join(import.meta.dirname, 'contracts');

/** Records the built checkout at `root`, and returns the path of the new contract file. */
export async function recordContract(root: string, name: string): Promise<string> {
  const contract: Contract = {
    exports: listExports(root),
    programs: await listCommandFlags(root),
    answers: await listResponseShapes(root),
  };
  const path = join(contractsDir, `${name}.json`);
  writeFileSync(path, `${JSON.stringify(contract, null, 1)}\n`);
  return path;
}

/** Each entry starts with the release's name. */
export function readContracts(): readonly (readonly [string, Contract])[] {
  return readdirSync(contractsDir).map((file) => {
    const text = readFileSync(join(contractsDir, file), 'utf8');
    return [file.replace(/\.json$/, ''), JSON.parse(text) as Contract] as const;
  });
}
