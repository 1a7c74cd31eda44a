// Runs the README's commands on an imitated Mac, except the NATS example's. Its test commands run other
// selections of tests.
import { execFileSync } from 'node:child_process';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { baseImageSkipReason, useBaseImage } from '../../../support/base-image.js';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';
import { listHostDependentTests, testReadmeCommands } from '../../../support/readme.js';

const allE2eCommand = 'npx nx e2e';
const runsAllE2e = process.env['CORRAL_TEST_MACOS'] === 'all';
if (!runsAllE2e)
  reportNotTested(`\`${allE2eCommand}\` runs on the imitated Mac only with CORRAL_TEST_MACOS=all`);

// Both selections leave out the second `npm ci`, because the README's first command has already run it.
const allTests = {
  'npm ci && npm test': 'npm test',
  'npx nx e2e -- failover': allE2eCommand,
};
// The macOS workflow runs all quick tests. The README's own commands and run-and-try.nightly.test.ts cover
// the parts of the smoke tests that depend on the operating system.
const fewerTests = {
  'npm ci && npm test': `npm test -- ${listHostDependentTests().join(' ')}`,
  '-- failover': '-- failover/article',
};

describe.skipIf(imitationSkipReason ?? baseImageSkipReason)('the README on macOS', () => {
  useBaseImage();
  const outputOf = testReadmeCommands({
    replacements: runsAllE2e ? allTests : fewerTests,
    runScript,
  });

  it('explains which tests need Linux', () => {
    expect(outputOf('npm test')).toContain('not tested here, because process nodes');
  });

  it('tests the failover of container nodes, and explains why it skips process nodes', () => {
    expect(outputOf('e2e -- failover')).toContain('process nodes are not tested here');
    expect(outputOf('e2e -- failover')).toMatch(/^[1-9]\d* passed, 0 failed/m);
  });
});

async function runScript(script: string, cwd: string): Promise<string> {
  const { stdout, stderr } = await runOnMacOs(script, {
    cwd,
    hasCorralOnPath: false,
    signal: AbortSignal.timeout((runsAllE2e ? 60 : 25) * 60_000),
    env: {
      NO_COLOR: '1',
      // The Mac has no network, so `npm ci` uses what it has cached for this clone.
      npm_config_offline: 'true',
      npm_config_cache: readNpmConfig('cache'),
      npm_config_registry: readNpmConfig('registry'),
    },
  });
  return `${stdout}${stderr}`;
}

function readNpmConfig(name: string): string {
  return execFileSync('npm', ['config', 'get', name], { encoding: 'utf8' }).trim();
}
