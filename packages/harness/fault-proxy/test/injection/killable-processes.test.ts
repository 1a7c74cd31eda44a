import { expect, it } from 'vitest';
import { isTestRunner, getProgramName } from '../../src/injection/killable-processes.js';

const parseProcess = (line: string) => ({ pid: 7, args: line.split('|') });
const cargoTest = '/shop/target/debug/deps/worker-3f2a9c0b1d4e5f67';
const surefireBooter = '/shop/target/surefire/surefirebooter-20261226101500123_3.jar';

it.each([
  `${cargoTest}|--exact|takes_a_job`,
  'deps/worker-3f2a9c0b1d4e5f67',
  `java|-jar|${surefireBooter}|/shop/target/surefire`,
  `java|--add-opens|java.base/java.lang=ALL-UNNAMED|@/shop/jvm.args|-jar|${surefireBooter}`,
  'java|--add-opens|java.base/java.lang=ALL-UNNAMED|org.apache.maven.surefire.booter.ForkedBooter',
  'java|-classpath|/maven/boot.jar|org.codehaus.plexus.classworlds.launcher.Launcher|test',
  '/venv/bin/python3|-u|-c|import sys;exec(eval(sys.stdin.readline()))',
  'python3|-u|-c|import|sys;exec(eval(sys.stdin.readline()))',
  '[pytest-xdist|idle]',
  'node|(vitest|1)',
  '/Library/Python.app/Contents/MacOS/Python|-m|pytest',
  '[pytest-xdist running] test_worker.py::test_takes_a_job',
])('recognizes the command line `%s` as a test runner', (line) => {
  expect(isTestRunner(parseProcess(line), undefined)).toBe(true);
});

it.each([
  '/shop/target/debug/worker',
  'java|-jar|worker.jar|/shop/target/surefire',
  'python3|-c|import worker; worker.main()',
])('does not treat the command line `%s` as a test runner', (line) => {
  expect(isTestRunner(parseProcess(line), undefined)).toBe(false);
});

it('does not treat a cargo test binary as a test runner if its parent is the same binary', () => {
  expect(isTestRunner(parseProcess(`${cargoTest}|worker`), parseProcess(cargoTest))).toBe(false);
});

it("strips the timestamp from Surefire's jar name", () => {
  expect(getProgramName(['java', '-jar', surefireBooter])).toBe(
    '/shop/target/surefire/surefirebooter.jar',
  );
});

const gradleWorker = 'worker.org.gradle.process.internal.worker.GradleWorkerMain';
const mavenWrapper = 'org.apache.maven.wrapper.MavenWrapperMain';

it.each([
  [
    `java|-Dorg.gradle.internal.worker.tmpdir=/t|@/t/gradle-worker-classpath123.txt|-Xmx512m|-ea|${gradleWorker}|'Gradle Test Executor 7'`,
    gradleWorker,
    true,
  ],
  [
    'java|@/t/surefire/surefireargs-20261226101500123_3|/t/surefire|2026-12-26T10-15-00_123-jvmRun1',
    '/t/surefire/surefireargs',
    true,
  ],
  [
    'java|@/t/surefire/surefireargs8146372950183746520|/t/surefire',
    '/t/surefire/surefireargs',
    true,
  ],
  [`java|-classpath|.mvn/wrapper/maven-wrapper.jar|${mavenWrapper}|test`, mavenWrapper, true],
  [`${cargoTest}|--exact|takes_a_job|--nocapture`, '/shop/target/debug/deps/worker', true],
  ['/t/rustdoctestAb12Cd/rust_out', '/t/rustdoctestAb12Cd/rust_out', true],
  ['java|@/t/idea_arg_file1234567|com.example.Operator', 'com.example.Operator', false],
  [
    'java|-cp|@/t/spring-boot-123.argfile|com.example.Operator|-jar|a.jar',
    'com.example.Operator',
    false,
  ],
  ['java|-p|mods|-m|shop/com.example.Operator', 'shop/com.example.Operator', false],
  ['java|@/t/operator-20261226.args|--port|8080', '/t/operator.args', false],
  ['java|-version', 'java', false],
])('identifies the program in the command line `%s` as `%s`', (line, program, isTest) => {
  const info = parseProcess(line);

  expect([getProgramName(info.args), isTestRunner(info, undefined)]).toEqual([program, isTest]);
});
