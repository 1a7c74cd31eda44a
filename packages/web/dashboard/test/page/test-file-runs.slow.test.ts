// Records actions in the dashboard of a real cluster, saves them as a test, and runs that test with vitest.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { testFileName } from '../../src/page/recorder/test-file.js';

const corral = join(import.meta.dirname, '../../../../../dist/bin/corral');

it.skipIf(!hasBrowserFor('the dashboard'))(
  'saves a test that passes on a new cluster',
  { timeout: 300_000 },
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-by-hand-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));

    const text = await recordTest(join(dir, 'home'));
    const { status, stdout, stderr } = runTest(dir, text);

    expect({ status, stderr }, `${text}\n${stdout}`).toEqual({ status: 0, stderr: '' });
    expect(stdout).toContain('1 passed');
    expect(text).toContain('.keys.set("/color", "it\'s red")');
  },
);

async function recordTest(home: string): Promise<string> {
  const spec = { name: `by-hand-${process.pid}`, runtime: 'process', workers: 0 } as const;
  await using cluster = await Cluster.up({ home, spec, environment: process.env });
  await using browser = await chromium.launch(browserOptions);
  const page = await browser.newPage();
  await page.goto(cluster.pageUrl!);
  const waitForHealth = (text: string) =>
    page.getByRole('status').filter({ hasText: text }).waitFor();
  const perform = async (button: string): Promise<void> => {
    const count = await page.locator('.steps li').count();
    await page.getByRole('button', { name: button, exact: true }).click();
    await page.locator('.steps li').nth(count).waitFor();
  };

  await perform('Kill the leader');
  await waitForHealth('Degraded');
  await perform('Heal all');
  await waitForHealth('Healthy');
  for (const [from, to] of [
    ['n1', 'n2'],
    ['n1', 'n3'],
    ['n2', 'n3'],
  ] as const) {
    await page.getByRole('option', { name: new RegExp(`^${from} `) }).click();
    await page.getByLabel(`Link from ${from} to`).selectOption(to);
    await perform('Cut');
  }
  await waitForHealth('No quorum');
  execFileSync(corral, ['fault', 'heal', '--all', '-n', spec.name], {
    env: { ...process.env, CORRAL_HOME: home },
    stdio: 'pipe',
  });
  await waitForHealth('Healthy');
  await createKey(page, '/color', "it's red");

  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('button', { name: 'Save as a test' }).click();
  return (await page.locator('.test-file pre').textContent())!;
}

async function createKey(page: Page, path: string, value: string): Promise<void> {
  await page.getByRole('link', { name: 'Keys' }).click();
  await page.getByRole('button', { name: 'New key', exact: true }).click();
  await page.getByRole('textbox', { name: 'Path', exact: true }).fill(path);
  await page.getByRole('textbox', { name: 'Value' }).fill(value);
  await page.getByRole('button', { name: 'Create' }).click();
  await page.getByRole('group', { name: 'Equivalent command' }).waitFor();
}

function runTest(dir: string, text: string) {
  writeFileSync(join(dir, testFileName), text);
  const { resolve } = createRequire(import.meta.url);
  const alias = { 'corral/vitest': resolve('@corral/cluster/vitest') };
  // Let Node load the built packages, as it does from node_modules. Vite would transform each module.
  const config = `export default {
    resolve: ${JSON.stringify({ alias })},
    test: { server: { deps: { external: [/\\/dist\\//] } } },
  };`;
  writeFileSync(join(dir, 'vitest.config.mjs'), config);
  const vitest = join(resolve('vitest/package.json'), '../vitest.mjs');
  return spawnSync(process.execPath, [vitest, 'run'], { cwd: dir, encoding: 'utf8' });
}
