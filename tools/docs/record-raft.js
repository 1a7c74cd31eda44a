// Runs `corral-sim search` on a Raft core without the commit rule, and saves a screenshot of the page
// as docs/figure-8.png. The rule is removed only in a temporary bundle. Needs Debian's Chromium. Run
// `npm run build` first.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { browserOptions } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import { bundle, root } from '../build/kit.js';

const commitRule = ' || core.log.term(index) !== core.term';
const violationExitCode = 9;
const tempDir = mkdtempSync(join(tmpdir(), 'corral-raft-'));

try {
  const { chunks } = await bundle({
    entry: { main: join(root, 'packages/testing/sim/src/main.ts') },
    plugins: [
      {
        name: 'remove-commit-rule',
        transform: (text, id) =>
          id.endsWith('raft/src/leader.ts') ? text.replace(commitRule, '') : null,
      },
    ],
    output: { format: 'esm', codeSplitting: false },
  });
  const program = join(tempDir, 'main.mjs');
  writeFileSync(program, chunks[0].code);
  const args = [program, 'search', '--seeds', '1..20000', '--out', tempDir];
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status !== violationExitCode)
    throw new Error(`corral-sim exited with ${status}, not ${violationExitCode}`);
  await using browser = await chromium.launch(browserOptions);
  const page = await browser.newPage({ viewport: { width: 1360, height: 100 } });
  await page.goto(pathToFileURL(join(tempDir, 'trace.html')).href);
  await page.screenshot({ path: join(root, 'docs/figure-8.png'), fullPage: true });
} finally {
  rmSync(tempDir, { recursive: true, force: true });
}
