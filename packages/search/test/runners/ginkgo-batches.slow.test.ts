// Tests that real Ginkgo 2 runs the specs of a batch on demand.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { findGinkgo } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { detectRunner } from '../../src/execution/detect-runner.js';
import { createRunnerContext } from './runner-context.js';

const ginkgo = findGinkgo();

const source = `package p

import (
	"fmt"
	"os"
	"testing"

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
		BeforeAll(func() { fmt.Println("ran BeforeAll") })
		It("is placed", func() { fmt.Println("ran placed") })
		It("is paid", func() { fmt.Println("ran paid") })
	})
	It("is last", func() {})
})
`;

it.runIf(ginkgo !== undefined)(
  'runs specs in any order and repeatedly in one process',
  async () => {
    const context = { ...createRunnerContext({ 'shop_test.go': source }), wantsBatches: true };
    const command = [await ginkgo!.build(context.cwd)];
    const tests = await detectRunner(command, context)!.list(command, context);
    const findTest = (name: string) => tests.find(({ id }) => id === `shop ${name}`)!;
    const batches = [...new Set(tests.map(({ batch }) => batch))];
    const listMembers = (batch: unknown): string[] =>
      tests.filter((test) => test.batch === batch).map(({ id }) => id.slice('shop '.length));
    expect(listMembers(undefined)).toEqual(['is serial', 'is last']);
    expect(batches.filter(Boolean).map(listMembers)).toEqual([
      ['logs', 'fails', 'waits', 'order is placed'],
      ['order is paid'],
    ]);

    const worker = await findTest('logs').batch!.start();
    const { words, env } = worker.invocation;
    const child = spawn(words[0]!, words.slice(1), {
      cwd: context.cwd,
      env: { ...process.env, ...env },
    });
    onTestFinished(() => {
      child.kill('SIGKILL');
      worker.close();
    });
    let stdout = '';
    child.stdout.on('data', (chunk) => (stdout += String(chunk)));
    worker.inspector!.attach(child.pid!);
    const run = async (name: string) => {
      await worker.waitUntilReady();
      worker.startTest(findTest(name));
      await worker.waitUntilReady();
      return worker.read(findTest(name), { code: 0, lines: [] });
    };

    for (const name of ['order is placed', 'logs', 'order is placed', 'logs'])
      expect(await run(name)).toMatchObject({ status: 'passed' });
    expect(worker.readLog()).toBe('a log line\n');
    expect(await run('fails')).toMatchObject({ status: 'failed', failure: { message: 'no tea' } });

    const waiting = run('waits');
    await vi.waitUntil(() => stdout.includes('waiting'), { timeout: 60_000 });
    expect(await worker.inspector!.look()).toEqual({
      phase: 'clean-up',
      stacks: [expect.arrayContaining([expect.stringMatching(/\.waitForStdin$/)])],
    });
    child.stdin.write('x');
    await waiting;

    worker.finish();
    await once(child, 'close');
    expect(stdout.match(/(?<=^ran ).*/gm)?.join(' ')).toBe(
      'BeforeSuite BeforeAll placed logs BeforeAll placed logs AfterSuite',
    );
  },
);
