// Test runners by their command lines.
import { expect, it } from 'vitest';
import { isTestRunner, programOf } from '../src/run/victims.js';

const processOf = (line: string) => ({ pid: 7, words: line.split('|') });
const cargoTest = '/shop/target/debug/deps/worker-3f2a9c0b1d4e5f67';
const booter = '/shop/target/surefire/surefirebooter-20261226101500123_3.jar';

it.each([
  `${cargoTest}|--exact|takes_a_job`,
  'deps/worker-3f2a9c0b1d4e5f67',
  `java|-jar|${booter}|/shop/target/surefire`,
  `java|--add-opens|java.base/java.lang=ALL-UNNAMED|@/shop/jvm.args|-jar|${booter}`,
  'java|--add-opens|java.base/java.lang=ALL-UNNAMED|org.apache.maven.surefire.booter.ForkedBooter',
  'java|-classpath|/maven/boot.jar|org.codehaus.plexus.classworlds.launcher.Launcher|test',
  '/venv/bin/python3|-u|-c|import sys;exec(eval(sys.stdin.readline()))',
  '[pytest-xdist running] test_worker.py::test_takes_a_job',
])('%s is a test runner', (line) => {
  expect(isTestRunner(processOf(line), undefined)).toBe(true);
});

it.each([
  '/shop/target/debug/worker',
  'java|-jar|worker.jar|/shop/target/surefire',
  'python3|-c|import worker; worker.main()',
])('%s is none', (line) => {
  expect(isTestRunner(processOf(line), undefined)).toBe(false);
});

it('a test binary of cargo that was started by itself is the application', () => {
  expect(isTestRunner(processOf(`${cargoTest}|worker`), processOf(cargoTest))).toBe(false);
});

it("Surefire's program has the same name in each run", () => {
  expect(programOf(['java', '-jar', booter])).toBe('/shop/target/surefire/surefirebooter.jar');
});
