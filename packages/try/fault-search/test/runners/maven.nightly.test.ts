// Tests the Maven runner against the real `mvn` that is on PATH, using Debian's offline Maven
// repository.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { mavenRunner } from '../../src/runners/maven/runner.js';
import { TestListingError } from '../../src/runners/runner.js';
import type { Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const repository = '/usr/share/maven-repo';
const plugins = ['resources', 'compiler', 'surefire'];
const needed = [
  ...plugins.map((name) => `org/apache/maven/plugins/maven-${name}-plugin`),
  'junit/junit',
  'org/junit/jupiter/junit-jupiter',
];
const hasMaven =
  needed.every((path) => existsSync(join(repository, path))) &&
  spawnSync('sh', ['-c', 'command -v mvn && command -v javac']).status === 0;
if (!hasMaven) {
  reportNotTested(
    "Maven, a JDK, or Debian's JUnit and Maven plugins are not installed: running Java tests one at a time is not tested",
  );
}

const findNewestVersion = (path: string): string =>
  readdirSync(join(repository, path))
    .filter((version) => /^[\d.]+$/.test(version))
    .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]!;

function dependency(
  group: string,
  artifact: string,
  version = findNewestVersion(`${group.replaceAll('.', '/')}/${artifact}`),
): string {
  return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`;
}

function pom(name: string, content: string, surefire = ''): string {
  const plugin = (short: string): string =>
    `<plugin><artifactId>maven-${short}-plugin</artifactId>
      <version>${findNewestVersion(`org/apache/maven/plugins/maven-${short}-plugin`)}</version>
      <configuration>${short === 'surefire' ? surefire : ''}</configuration></plugin>`;
  return `<project><modelVersion>4.0.0</modelVersion>
    <groupId>x</groupId><artifactId>${name}</artifactId><version>1</version>${content}
    <properties><maven.compiler.source>11</maven.compiler.source><maven.compiler.target>11</maven.compiler.target></properties>
    <build><plugins>${plugins.map(plugin).join('')}</plugins></build></project>`;
}

const junit4 = (more = ''): string =>
  `<dependencies>${dependency('junit', 'junit')}${more}</dependencies>`;
const junit5 = (): string =>
  `<dependencies>${dependency('org.junit.jupiter', 'junit-jupiter')}</dependencies>`;
// Forking is disabled, because Debian's Surefire waits ten seconds after each forked JVM.
const list = (args: string, context: RunnerContext): Promise<readonly Test[]> =>
  mavenRunner.list(
    `mvn -q -o -Dmaven.repo.local=${repository} -DforkCount=0 ${args}`.split(' '),
    context,
  );
const toIds = (tests: readonly Test[] = []): string[] => tests.map(({ id }) => id);
const env = { MAVEN_OPTS: '-XX:TieredStopAtLevel=1' };

async function runById(
  id: string,
  tests: readonly Test[],
  context: RunnerContext,
): Promise<TestResult> {
  return (
    await runAlone(
      tests.find((test) => test.id === id)!,
      context,
    )
  ).result;
}

describe.skipIf(!hasMaven)('the runner for `mvn test`', () => {
  it('lists JUnit 5 tests without running them, and reports the message and location of each failure', async () => {
    const file = 'src/test/java/p/LockTest.java';
    const context = createRunnerContext(
      {
        'pom.xml': pom('a', junit5(), '<excludes><exclude>**/Slow*</exclude></excludes>'),
        [file]: `package p; import org.junit.jupiter.api.*; import org.junit.jupiter.params.*;
class LockTest extends BaseTest {
  @Test @DisplayName("a <b>") void asserts() { Assertions.assertEquals("<a>", System.getProperty("word")); }
  @ParameterizedTest @org.junit.jupiter.params.provider.ValueSource(longs = {1, 5000000000L})
  void each(long n) { System.out.println("ran " + n); }
  @Test @Disabled void off() {}
  @Nested class Inner {
    @BeforeEach void connect() { throw new IllegalStateException("put", new Exception("leader changed")); }
    @Test void fails() {}
  }
}`,
        'src/test/java/p/BaseTest.java':
          'package p; abstract class BaseTest { @org.junit.jupiter.api.Test void inherited() {} }',
        'src/test/java/p/SlowTest.java': 'package p; class SlowTest extends BaseTest {}',
        'src/test/java/p/TestKeys.java': 'package p; class TestKeys { static void helper() {} }',
      },
      env,
    );

    const tests = await list('test -Dword=]]>&', context);

    expect(toIds(tests)).toEqual([
      'p.LockTest$Inner#fails',
      'p.LockTest#asserts',
      'p.LockTest#each',
      'p.LockTest#inherited',
    ]);
    const reports = join(context.cwd, 'target/surefire-reports');
    expect(existsSync(reports)).toBe(false);
    const [inner, asserts, each] = await Promise.all(
      tests.slice(0, 3).map((test) => runAlone(test, context)),
    );
    expect(inner!.result.failure).toEqual({
      kind: 'error',
      origin: 'test',
      message:
        'java.lang.IllegalStateException: put\nCaused by: java.lang.Exception: leader changed',
      file,
      line: 8,
      phase: 'set-up',
    });
    expect(asserts!.result.failure).toEqual({
      kind: 'assertion',
      message: 'org.opentest4j.AssertionFailedError: expected: <<a>> but was: <]]>&>',
      file,
      line: 3,
    });
    expect(each!.result).toEqual({ status: 'passed' });
    expect(each!.exit.lines.filter((line) => line.startsWith('ran'))).toEqual([
      'ran 1',
      'ran 5000000000',
    ]);
    expect(each!.exit.lines.join('\n')).not.toMatch(/--- \S*compiler/);
    expect(readdirSync(reports)).toEqual([]);
  });

  it('supports JUnit 4 in a multi-module project, including retries and parameterized classes', async () => {
    const context = createRunnerContext(
      {
        'pom.xml': pom(
          'all',
          '<packaging>pom</packaging><modules><module>a</module><module>b</module></modules>',
        ),
        'a/pom.xml': pom('a', ''),
        'a/src/main/java/Store.java': 'public class Store { public static int calls; }',
        'b/pom.xml': pom(
          'b',
          junit4(dependency('x', 'a', '1')),
          '<rerunFailingTestsCount>1</rerunFailingTestsCount>',
        ),
        'b/src/test/java/ATest.java': `import org.junit.*;
public class ATest {
  @Test public void flaky() { Assert.assertTrue(++Store.calls > 1); }
  @Test public void unwanted() {}
}`,
        'b/src/test/java/EachTest.java': `import org.junit.*; import org.junit.runners.*;
@org.junit.runner.RunWith(Parameterized.class) public class EachTest {
  @Parameterized.Parameters public static Object[] all() { return new Object[] {1, 2}; }
  @Parameterized.Parameter public int n;
  @Test(timeout = 100) public void hangs() throws Exception { if (n == 2) Thread.sleep(1000000); }
  @Test public void other() {}
}`,
      },
      env,
    );

    const tests = await list('test -Dtest=ATest#fl*,Each* -DfailIfNoTests=false', context);

    expect(toIds(tests)).toEqual(['ATest#flaky', 'EachTest']);
    expect(await runById('ATest#flaky', tests, context)).toEqual({
      status: 'passed',
      isRetried: true,
    });
    const { subtests = [], failure } = await runById('EachTest', tests, context);
    expect(failure).toMatchObject({ kind: 'timeout' });
    expect(toIds(subtests).sort()).toEqual(['EachTest#hangs', 'EachTest#other']);
    expect(await runById('EachTest#other', subtests, context)).toEqual({ status: 'passed' });
  });

  it('reports a crash when a test exits the forked JVM', async () => {
    const context = createRunnerContext(
      {
        'pom.xml': pom('a', junit4(), '<forkCount>1</forkCount>'),
        'src/test/java/ATest.java':
          'public class ATest { @org.junit.Test public void exits() { System.exit(3); } }',
      },
      env,
    );

    const tests = await list('test', context);

    expect((await runById('ATest#exits', tests, context)).failure).toEqual({
      kind: 'crash',
      message: 'The forked VM terminated without properly saying goodbye\nProcess Exit Code: 3',
    });
    expect(tests[0]!.start().read({ code: 137, lines: [] })).toEqual({ status: 'not-run' });
  });

  it('throws the compiler error when the tests do not compile', async () => {
    const context = createRunnerContext(
      { 'pom.xml': pom('a', ''), 'src/test/java/ATest.java': 'class ATest { Missing m; }' },
      env,
    );

    const listing = list('test', context);

    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(/ATest.java:\[1,\d+\] cannot find symbol/);
  });
});
