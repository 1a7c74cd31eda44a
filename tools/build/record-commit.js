// Records the commit of the build for `corral version`. The file is empty if the commit is unknown.
// It is not a module, so that a new commit alone outdates no bundle, image or running daemon.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findSourceCommit } from './source-commit.js';

const root = join(import.meta.dirname, '../..');
writeFileSync(
  join(root, 'packages/cli/dist/commit.txt'),
  findSourceCommit(root, process.env) ?? '',
);
