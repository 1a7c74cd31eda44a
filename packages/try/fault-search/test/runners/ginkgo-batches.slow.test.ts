// Tests that real Ginkgo 2 runs the specs of a batch on demand.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findGinkgo } from '@corral/kit/testing';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { detectRunner } from '../../src/execution/detect-runner.js';
import type { Test } from '../../src/runners/runner.js';
import { createRunnerContext } from './runner-context.js';

const ginkgo = findGinkgo();

const source = `package p

import (
	"fmt"
	"os"
	"testing"
	"time"

	. "github.com/onsi/ginkgo/v2"
)

func TestShop(t *testing.T) { RunSpecs(t, "Shop") }

var _ = BeforeSuite(func() { fmt.Println("ran BeforeSuite") })
var _ = AfterSuite(func() { fmt.Println("ran AfterSuite") })

func waitForStdin() { fmt.Println("waiting"); os.Stdin.Read(make([]byte, 1)) }

var _ = Describe("shop", func() {
	It("logs", func() { GinkgoWriter.Println("a log line"); fmt.Println("ran logs") })
	It("fails", func() { Fail("no tea") })
	It("waits", func() { DeferCleanup(waitForStdin) })
	It("is serial", Serial, func() { fmt.Println("ran serial") })
	Context("order", Ordered, func() {
		BeforeAll(func() {
			fmt.Println("ran BeforeAll")
			// Corral reads times in milliseconds.
			time.Sleep(2 * time.Millisecond)
		})
		It("is placed", func() { fmt.Println("ran placed") })
		It("is packed", func() { fmt.Println("ran packed") })
		It("is paid", func() { fmt.Println("ran paid") })
		It("is sent", func() { fmt.Println("ran sent") })
		AfterAll(func() { fmt.Println("ran AfterAll") })
	})
	It("is last", func() {})
})
`;

let binary = '';

async function listSuite() {
  const context = { ...createRunnerContext({}), wantsBatches: true };
  const command = [binary];
  return { cwd: context.cwd, tests: await detectRunner(command, context)!.list(command, context) };
}

async function startWorker(names: readonly string[]) {
  const { cwd, tests } = await listSuite();
  const findTest = (name: string) => tests.find(({ id }) => id === `shop ${name}`)!;
  const worker = await findTest('logs').batch!.start(names.map(findTest));
  const { words, env } = worker.invocation;
  const child = spawn(words[0]!, words.slice(1), { cwd, env: { ...process.env, ...env } });
  onTestFinished(() => {
    child.kill('SIGKILL');
    worker.close();
  });
  let stdout = '';
  child.stdout.on('data', (chunk) => (stdout += String(chunk)));
  worker.inspector!.attach(child.pid!);
  return {
    worker,
    child,
    readStdout: () => stdout,
    run: async (name: string) => {
      await worker.waitUntilReady();
      worker.startTest(findTest(name));
      await worker.waitUntilReady();
      return worker.read(findTest(name), { code: 0, lines: [] });
    },
    /** Returns the nodes that have run. */
    finish: async () => {
      worker.finish();
      await once(child, 'close');
      return stdout.match(/(?<=^ran ).*/gm)?.join(' ');
    },
  };
}

describe.runIf(ginkgo !== undefined)('a batch', () => {
  beforeAll(async () => {
    const dir = realpathSync(mkdtempSync(join(tmpdir(), 'corral-ginkgo-')));
    writeFileSync(join(dir, 'shop_test.go'), source);
    binary = await ginkgo!.build(dir);
    return () => rmSync(dir, { recursive: true, force: true });
  });

  it('has the specs of an Ordered container as a sequence', async () => {
    const { tests } = await listSuite();
    const listNames = (isSelected: (test: Test) => boolean): string =>
      tests
        .filter(isSelected)
        .map(({ id }) => id.slice('shop '.length))
        .join(', ');

    expect(listNames(({ batch }) => batch === undefined)).toBe('is serial, is last');
    expect(listNames(({ sequence }) => sequence !== undefined)).toBe(
      'order is placed, order is packed, order is paid, order is sent',
    );
  });

  it('runs specs in any order and repeatedly in one process', async () => {
    const { worker, child, readStdout, run, finish } = await startWorker([
      'logs',
      'fails',
      'waits',
    ]);

    expect(await run('fails')).toMatchObject({ status: 'failed', failure: { message: 'no tea' } });
    expect(await run('logs')).toMatchObject({ status: 'passed' });
    expect(await run('logs')).toMatchObject({ status: 'passed' });
    expect(worker.readLog()).toBe('a log line\n');

    const waiting = run('waits');
    await vi.waitUntil(() => readStdout().includes('waiting'), { timeout: 60_000 });
    expect(await worker.inspector!.look()).toEqual({
      phase: 'clean-up',
      stacks: [expect.arrayContaining([expect.stringMatching(/\.waitForStdin$/)])],
    });
    child.stdin.write('x');
    await waiting;

    expect(await finish()).toBe('BeforeSuite logs logs AfterSuite');
  });

  it('runs the selected specs of an Ordered container one by one', async () => {
    const names = ['order is placed', 'order is paid', 'order is sent', 'logs'];
    const { run, finish } = await startWorker(names);

    const results = [];
    for (const name of names) results.push(await run(name));

    expect(results.map(({ status }) => status)).toEqual(names.map(() => 'passed'));
    expect(results.map(({ hasSharedHook = false }) => hasSharedHook)).toEqual([
      true,
      false,
      true,
      false,
    ]);
    const [setup, ...others] = results.flatMap(({ sharedSetups = [] }) => sharedSetups);
    expect(others).toEqual([]);
    expect(setup?.to).toBeGreaterThan(setup?.from ?? Infinity);
    expect(await finish()).toBe('BeforeSuite BeforeAll placed paid sent AfterAll logs AfterSuite');
  });

  it('skips the rest of an Ordered container when it finishes early', async () => {
    const { run, finish } = await startWorker(['order is placed', 'order is paid']);

    await run('order is placed');

    expect(await finish()).toBe('BeforeSuite BeforeAll placed AfterSuite');
  });
});
