// The `corral` package on npm belongs to another project, so no hint may cause npx to download it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Context } from '../../src/context/context.js';
import { withNpxPrefix } from '../../src/context/context.js';
import { createTempHome } from '../run-cli.js';

const binLink = 'node_modules/.bin/corral';

it.each([
  ['a clone', [binLink, 'packages/cli/bin/corral'], {}, 'npx corral'],
  ['a project that has installed it', [binLink], {}, 'npx --no-install corral'],
  ['any directory, from a git URL', [], {}, 'corral'],
  ['any directory, with -p', [], { npm_config_package: 'a b.tgz' }, "npx -p 'a b.tgz' corral"],
])('suggests a safe command when started by npx in %s', (_, files, npmVariables, command) => {
  const project = createTempHome(onTestFinished);
  for (const file of files) {
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), '');
  }
  const environment = { npm_lifecycle_script: "'corral'", npm_config_local_prefix: project };
  const context = { environment: { ...environment, ...npmVariables } } as unknown as Context;

  const hint = withNpxPrefix(context, 'fix: corral ls');

  expect(hint).toBe(`fix: ${command} ls`);
  // Error messages are rewritten twice, so the function must be idempotent.
  expect(withNpxPrefix(context, hint)).toBe(hint);
});
