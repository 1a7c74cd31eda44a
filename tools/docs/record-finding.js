// Runs `corral try` on the buggy service in examples/jobs/node, and saves a screenshot of the HTML
// report as docs/finding.png. Needs Debian's Chromium. Run `npm run build` first.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { browserOptions } from '@corral/kit/testing';
import { chromium } from 'playwright-core';

const root = join(import.meta.dirname, '../..');
const tempDir = mkdtempSync(join(tmpdir(), 'corral-finding-'));
const reportPath = join(tempDir, 'page.html');
const findingExitCode = 9;

try {
  // With --test, the report shows a relative path instead of the path of this checkout.
  const filterArgs = [
    '--test',
    'jobs.test.js > each letter is sent',
    '--only',
    'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost',
  ];
  const args = ['try', '--html', reportPath, ...filterArgs, '--', 'node', '--test', 'jobs.test.js'];
  const { status } = spawnSync(join(root, 'packages/cli/bin/corral'), args, {
    cwd: join(root, 'examples/jobs/node'),
    env: { ...process.env, CORRAL_HOME: join(tempDir, 'home') },
    stdio: 'inherit',
  });
  if (status !== findingExitCode)
    throw new Error(`corral try exited with ${status}, not ${findingExitCode}`);
  const browser = await chromium.launch(browserOptions);
  try {
    const page = await browser.newPage({ viewport: { width: 1280, height: 100 } });
    await page.goto(pathToFileURL(reportPath).href);
    await page.screenshot({ path: join(root, 'docs/finding.png'), fullPage: true });
  } finally {
    await browser.close();
  }
} finally {
  rmSync(tempDir, { recursive: true, force: true });
}
