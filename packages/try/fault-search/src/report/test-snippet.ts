// Generates the code that injects a finding's fault from a test, in the language of the test command.
import { basename } from 'node:path';
import { shellQuote } from '@corral/kit';
import type { RequestFault } from '@corral/fault-proxy';
import type { TestRun } from '../runs/test-run.js';
import { getProtocolWording } from './wording.js';

type TestSnippet = {
  /** For example `In a Go test`. */
  readonly heading: string;
  readonly lines: readonly string[];
};

type Language = {
  /** Matches the names of the programs that run tests in this language. */
  readonly programs: RegExp;
  readonly format: (fault: RequestFault) => TestSnippet;
};

const notInjectedMessage = 'no request with that name was sent, so the fault was not injected';
const vitest: Language = { programs: /^vitest\b/, format: formatVitest };
const languages: readonly Language[] = [
  { programs: /^(go|gotestsum|ginkgo|.+\.test)$/, format: formatGo },
  { programs: /^(python[\d.]*|pytest|py\.test|tox|nox|unittest)$/, format: formatPython },
  { programs: /^(mvnw?|gradlew?|java)$/, format: formatJava },
  { programs: /^(node|npm|npx|pnpm|yarn|jest|mocha|bun|bunx|deno|tsx)$/, format: formatJavaScript },
];

/**
 * Returns code that injects the fault from a test. Returns undefined for faults that only a search can inject:
 * late starts, process kills and repeated faults.
 */
export function createTestSnippet(
  fault: RequestFault,
  command: readonly string[],
  run: TestRun,
): TestSnippet | undefined {
  const { kind, count, times = 1 } = fault;
  if (fault.name === '' || kind.startsWith('killed-') || times > 1) return undefined;
  const wording = getProtocolWording(run);
  const name = wording.toNamePattern(fault.name, run);
  const language = detectLanguage(run.command ?? command);
  const format =
    language === vitest && !wording.hasTestLibrary ? formatJavaScript : language?.format;
  const { heading, lines } = (format ?? formatShell)({ ...fault, name });
  // If the fault targets a later occurrence of a request, tell the user to put the snippet before the first
  // occurrence. The snippet only counts the requests that are sent after it runs.
  return {
    heading: count > 1 ? `${heading}, before your tests first send this request` : heading,
    lines,
  };
}

function detectLanguage(command: readonly string[]): Language | undefined {
  // Split the arguments at spaces, because one may hold a whole command: `sh -c 'cd shop && go test ./...'`.
  const programs = command
    .flatMap((argument) => argument.split(/\s+/))
    .map((path) => basename(path));
  // Check for vitest first, because `npx vitest` would otherwise match `npx`.
  if (programs.some((program) => vitest.programs.test(program))) return vitest;
  return programs
    .map((program) => languages.find(({ programs: pattern }) => pattern.test(program)))
    .find((language) => language !== undefined);
}

function formatVitest({ name, count, kind }: RequestFault): TestSnippet {
  const countArgument = count > 1 ? `, ${count}` : '';
  const lines = [`await cluster.failNext(${quote(name)}, '${kind}'${countArgument})`];
  return { heading: 'In vitest', lines };
}

function formatGo({ name, count, kind }: RequestFault): TestSnippet {
  const countArgument = count > 1 ? `, ${count}` : '';
  const call = `corralFailNext(t, ${quote(name)}, "${kind}"${countArgument})`;
  return { heading: 'In a Go test', lines: [`${call} // from examples/testing/corral_test.go`] };
}

function formatPython({ name, count, kind }: RequestFault): TestSnippet {
  const countArgument = count > 1 ? `, count=${count}` : '';
  const call = `corral.fail_next(${quote(name)}, "${kind}"${countArgument})`;
  return {
    heading: 'In a Python test',
    lines: [`with ${call}:  # from examples/testing/corral.py`],
  };
}

function formatJava(fault: RequestFault): TestSnippet {
  const lines = [
    'var client = HttpClient.newHttpClient();',
    'var url = System.getenv("CORRAL_API_URL") + "/fail-next";',
    `var body = HttpRequest.BodyPublishers.ofString(${quote(formatRequestBody(fault))});`,
    'var request = HttpRequest.newBuilder(URI.create(url)).header("Content-Type", "application/json").POST(body);',
    'var id = client.send(request.build(), HttpResponse.BodyHandlers.ofString()).body().replaceAll("^.\\"id\\":(\\\\d+).*", "$1");',
    '// run the code under test here, and wait for it to finish',
    'var faultQuery = HttpRequest.newBuilder(URI.create(url + "/" + id + "?waitMs=1000")).build();',
    'var faultStatus = client.send(faultQuery, HttpResponse.BodyHandlers.ofString()).body();',
    `if (!faultStatus.contains("\\"hit\\":{") && System.getenv("CORRAL_TRY") == null) throw new AssertionError("${notInjectedMessage}");`,
  ];
  return { heading: 'In a Java test, with java.net.http', lines };
}

function formatJavaScript(fault: RequestFault): TestSnippet {
  const lines = [
    'const url = `${process.env.CORRAL_API_URL}/fail-next`;',
    "const headers = { 'Content-Type': 'application/json' };",
    `const body = JSON.stringify(${formatRequestBody(fault)});`,
    "const { id } = await (await fetch(url, { method: 'POST', headers, body })).json();",
    '// run the code under test here, and wait for it to finish',
    'const { hit } = await (await fetch(`${url}/${id}?waitMs=1000`)).json();',
    `if (!hit && !process.env.CORRAL_TRY) throw new Error('${notInjectedMessage}');`,
  ];
  return { heading: 'In a JavaScript test', lines };
}

function formatShell(fault: RequestFault): TestSnippet {
  const body = shellQuote(formatRequestBody(fault));
  return { heading: 'In a shell', lines: [`curl -f --json ${body} "$CORRAL_API_URL/fail-next"`] };
}

function formatRequestBody({ name, count, kind }: RequestFault): string {
  return quote({ name, kind, ...(count > 1 && { count }) });
}

/**
 * Formats a value as JSON, whose strings are also valid literals in JavaScript, Go, Python and Java. A byte order
 * mark is escaped, because Go rejects a raw one.
 */
function quote(value: unknown): string {
  return JSON.stringify(value).replaceAll('\ufeff', '\\ufeff');
}
