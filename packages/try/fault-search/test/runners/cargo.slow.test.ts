// Tests the Cargo runner against the real `cargo` that is on PATH.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { cargoRunner } from '../../src/runners/cargo/runner.js';
import { TestListingError } from '../../src/runners/runner.js';
import type { Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const version = spawnSync('cargo', ['--version', '--verbose'], { encoding: 'utf8' });
const hasCargo = version.status === 0;
if (!hasCargo)
  reportNotTested('cargo is not installed: running Rust tests one at a time is not tested');

const manifest = (name: string, more = ''): string =>
  `[package]\nname = "${name}"\nversion = "0.1.0"\nedition = "2021"\n${more}`;
const list = (command: string, context: RunnerContext): Promise<readonly Test[]> =>
  cargoRunner.list(command.split(' '), context);
const toIds = (tests: readonly Test[]): string[] => tests.map(({ id }) => id);

it.each([
  ['cargo test', true],
  ['cargo +nightly --config a=1 t --release lock -- --nocapture', true],
  ['cargo run -- test', false],
  ['cargo nextest run', false],
  ['cargo test --doc', false],
  ['cargo test --no-run', false],
  ['cargo test -- --list', false],
])('decides whether `%s` is a supported Cargo test command (expected: %s)', (command, expected) => {
  expect(cargoRunner.recognizes(command.split(' '), { cwd: '.', env: {} })).toBe(expected);
});

describe.skipIf(!hasCargo)('the runner for `cargo test`', () => {
  it('lists the selected tests of a workspace, and runs one with the environment that Cargo would set', async () => {
    const context = createRunnerContext(
      {
        'Cargo.toml': '[workspace]\nmembers = ["a", "b"]',
        '.cargo/config.toml': '[env]\nFROM_CONFIG = "it\'s set"',
        'a/Cargo.toml': manifest('a', '[features]\netcd = []'),
        'a/src/lib.rs': `/// \`\`\`
/// std::fs::write("ran", "").unwrap();
/// \`\`\`
pub fn f() {}
mod tests {
  #[test] fn lock() {
    let var = |name| std::env::var(name).unwrap();
    println!("got {} {} {} {}", var("CARGO_PKG_NAME"), var("FROM_CONFIG"), var("STAGE"), cfg!(feature = "etcd"));
    std::fs::write("ran", "").unwrap();
  }
  #[test] fn lock_größe() {}
  #[test] #[ignore] fn lock_slow() {}
  #[test] fn other() {}
}`,
        'b/Cargo.toml': manifest('b'),
        'b/tests/it.rs': '#[test] fn lock() { assert!(false) }',
      },
      { STAGE: 'build' },
    );
    const cargo = 'cargo test -q --workspace --features a/etcd --message-format short';

    const tests = await list(`${cargo} lock -- --nocapture --test-threads 1`, context);

    expect(tests.map(({ id, group }) => [id, group])).toEqual([
      ['a/src/lib.rs::tests::lock', 'a/src/lib.rs::tests'],
      ['a/src/lib.rs::tests::lock_größe', 'a/src/lib.rs::tests'],
      ['b/tests/it.rs::lock', 'b/tests/it.rs'],
    ]);
    expect(existsSync(join(context.cwd, 'a/ran'))).toBe(false);
    const { invocation } = tests[0]!.start();
    const exit = await context.exec({ ...invocation, env: { STAGE: 'run', ...invocation.env } });
    expect(exit.lines).toContainEqual(expect.stringContaining("got a it's set run true"));
    expect(exit.lines.at(-1)).toContain(' 1 passed;');
    expect(existsSync(join(context.cwd, 'a/ran'))).toBe(true);
    expect((await runAlone(tests[2]!, context)).result.failure).toEqual({
      kind: 'assertion',
      message: 'assertion failed: false',
      file: 'b/tests/it.rs',
      line: 1,
    });

    const ignored = await list(`${cargo} -- --ignored`, context);
    expect(toIds(ignored)).toEqual(['a/src/lib.rs::tests::lock_slow']);
    expect((await runAlone(ignored[0]!, context)).result).toEqual({ status: 'passed' });
    expect(toIds(await list(`${cargo} --lib -- --skip lock`, context))).toEqual([
      'a/src/lib.rs::tests::other',
    ]);
  });

  it('reports the message and location of each failure, with and without backtraces', async () => {
    const text = `fn put() -> Result<u8, String> { Err("leader changed".into()) }
#[test] fn asserts() { println!("Error: logged"); assert!(put().is_ok(), "put: {}\\nsecond", 1); }
#[test] fn unwraps() { put().unwrap(); }
#[test] fn expects() { put().expect("put"); }
#[test] fn returns() -> Result<(), String> { put()?; Ok(()) }
#[test] fn indexes() { let none: Vec<u8> = vec![]; none[0]; }
#[test] fn joins() {
  std::thread::spawn(|| put().expect("in a thread"))
    .join().unwrap();
}
#[test] fn exits() { std::process::exit(3) }
#[test] #[should_panic] fn panics() { panic!("as expected") }
#[test] #[should_panic] fn stays_calm() {}`;
    const context = createRunnerContext({ 'Cargo.toml': manifest('a'), 'src/lib.rs': text });
    const atLine = (line: number): object => ({ file: 'src/lib.rs', line });
    const failed = (kind: string, message: unknown, location = {}): object => ({
      status: 'failed',
      failure: { kind, message, ...location, ...(kind === 'error' && { origin: 'application' }) },
    });

    for (const [args, RUST_BACKTRACE] of [
      ['', '0'],
      [' -- --nocapture', '1'],
    ] as const) {
      const results: Record<string, TestResult> = {};
      for (const test of await list(`cargo test${args}`, context)) {
        const run = test.start();
        const env = { ...run.invocation.env, RUST_BACKTRACE };
        results[test.id.split('::')[1]!] = run.read(await context.exec({ ...run.invocation, env }));
      }

      expect(results).toMatchObject({
        asserts: failed('assertion', 'put: 1\nsecond', atLine(2)),
        unwraps: failed(
          'error',
          'called `Result::unwrap()` on an `Err` value: "leader changed"',
          atLine(3),
        ),
        expects: failed('error', 'put: "leader changed"', atLine(4)),
        returns: failed('error', '"leader changed"'),
        indexes: failed('crash', expect.stringMatching(/^index out of bounds.*0$/), atLine(6)),
        joins: failed('error', 'in a thread: "leader changed"', atLine(8)),
        exits: failed('crash', expect.stringMatching(/exited with 3$/)),
        panics: { status: 'passed' },
        stays_calm: failed('assertion', 'test did not panic as expected'),
      });
    }
  });

  it('blames the test rather than the application for a panic or a timeout in test code', async () => {
    const context = createRunnerContext({
      'Cargo.toml': manifest('a'),
      'src/lib.rs': `#[cfg(test)] use std::{sync::mpsc, time::Duration};
#[cfg(test)]
mod tests {
  use super::*;
  fn index() { let _ = "}"; list()[0]; }
  #[test] fn indexes() { index() }
  #[test] fn waits() { let (_tx, rx) = mpsc::channel::<u8>(); rx.recv_timeout(Duration::ZERO).unwrap(); }
  #[test] fn unwraps() { put().unwrap() }
  #[test] fn calls() { first(); }
}
pub fn list() -> Vec<u8> { vec![] }
pub fn first() -> u8 { list()[0] }
pub fn put() -> Result<(), u8> { Err(1) }`,
      'tests/it.rs': 'fn index() { a::list()[0]; }\n#[test] fn integrates() { index() }',
    });

    const failures: Record<string, unknown> = {};
    for (const test of await list('cargo test', context)) {
      const { failure } = (await runAlone(test, context)).result;
      failures[test.id.split('::').at(-1)!] = [failure?.kind, failure?.origin];
    }

    expect(failures).toEqual({
      indexes: ['crash', 'test'],
      integrates: ['crash', 'test'],
      waits: ['error', 'test'],
      unwraps: ['error', 'application'],
      calls: ['crash', undefined],
    });
  });

  it('throws the compiler error when the tests do not compile', async () => {
    const context = createRunnerContext({
      'Cargo.toml': manifest('a'),
      'src/lib.rs': 'fn f() { missing() }',
    });

    const listing = list('cargo test', context);

    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(/cannot find function `missing`[^]*src\/lib.rs:1/);
  });

  it('throws before running any test when the project uses a custom harness or target runner', async () => {
    const write = 'std::fs::write("ran", "").unwrap()';
    const context = createRunnerContext({
      'Cargo.toml': manifest('a', '[[test]]\nname = "own"\nharness = false'),
      'src/lib.rs': `#[test] fn t() { ${write} }`,
      'tests/own.rs': `fn main() { ${write} }`,
    });
    const host = /^host: (.+)/m.exec(version.stdout)![1]!;

    await expect(list('cargo test', context)).rejects.toThrow(
      'a/tests/own.rs uses a custom test harness',
    );
    await expect(
      list(`cargo test --lib --config target.${host}.runner="env"`, context),
    ).rejects.toThrow(/is configured with a runner/);
    expect(existsSync(join(context.cwd, 'ran'))).toBe(false);
  });
});
