// A finding as lines for a test, in the language of the command that was run.
import { basename } from 'node:path';
import { shellQuote } from '@corral/kit';
import type { RequestFault } from '@corral/witness';
import type { TestRun } from '../runs/test-run.js';
import { dialectOf } from './words.js';

export type AsTest = {
  /** `In a Go test` */
  readonly where: string;
  readonly lines: readonly string[];
};

type Language = {
  /** Names of programs that run tests in it. */
  readonly programs: RegExp;
  readonly give: (failure: RequestFault) => AsTest;
};

const noneFailed = 'no request with that name was sent, so the fault was not injected';
const vitest: Language = { programs: /^vitest\b/, give: inVitest };
const languages: readonly Language[] = [
  { programs: /^(go|gotestsum|ginkgo|.+\.test)$/, give: inGo },
  { programs: /^(python[\d.]*|pytest|py\.test|tox|nox|unittest)$/, give: inPython },
  { programs: /^(mvnw?|gradlew?|java)$/, give: inJava },
  { programs: /^(node|npm|npx|pnpm|yarn|jest|mocha|bun|bunx|deno|tsx)$/, give: inJavaScript },
];

/** Undefined for what hits no single request, and for the death of a process, which only a search can bring about. */
export function asTest(
  failure: RequestFault,
  command: readonly string[],
  shown: TestRun,
): AsTest | undefined {
  const { kind, count, times = 1 } = failure;
  if (failure.name === '' || kind.startsWith('killed-') || times > 1) return undefined;
  const dialect = dialectOf(shown);
  const name = dialect.looseName(failure.name, shown);
  const language = languageOf(command);
  const give = language === vitest && !dialect.hasTestLibrary ? inJavaScript : language?.give;
  const { where, lines } = (give ?? inShell)({ ...failure, name });
  // A search counts from the start of the command, and these lines from their place.
  return {
    where: count > 1 ? `${where}, before your tests first send this request` : where,
    lines,
  };
}

function languageOf(command: readonly string[]): Language | undefined {
  // A shell gets a whole command as one word: `sh -c 'cd shop && go test ./...'`.
  const programs = command.flatMap((word) => word.split(/\s+/)).map((word) => basename(word));
  // `npx vitest` names two programs.
  if (programs.some((one) => vitest.programs.test(one))) return vitest;
  return programs
    .map((one) => languages.find(({ programs: known }) => known.test(one)))
    .find((language) => language !== undefined);
}

function inVitest({ name, count, kind }: RequestFault): AsTest {
  const more = count > 1 ? `, ${count}` : '';
  const lines = [`await cluster.failNext(${quoted(name)}, '${kind}'${more})`];
  return { where: 'In vitest', lines };
}

function inGo({ name, count, kind }: RequestFault): AsTest {
  const more = count > 1 ? `, ${count}` : '';
  const call = `corralFailNext(t, ${quoted(name)}, "${kind}"${more})`;
  return { where: 'In a Go test', lines: [`${call} // from examples/testing/corral_test.go`] };
}

function inPython({ name, count, kind }: RequestFault): AsTest {
  const more = count > 1 ? `, count=${count}` : '';
  const call = `corral.fail_next(${quoted(name)}, "${kind}"${more})`;
  return { where: 'In a Python test', lines: [`with ${call}:  # from examples/testing/corral.py`] };
}

function inJava(failure: RequestFault): AsTest {
  const lines = [
    'var client = HttpClient.newHttpClient();',
    'var url = System.getenv("CORRAL_API_URL") + "/fail-next";',
    `var body = HttpRequest.BodyPublishers.ofString(${quoted(orderOf(failure))});`,
    'var order = HttpRequest.newBuilder(URI.create(url)).header("Content-Type", "application/json").POST(body);',
    'var id = client.send(order.build(), HttpResponse.BodyHandlers.ofString()).body().replaceAll("^.\\"id\\":(\\\\d+).*", "$1");',
    '// run the code under test here, and wait for it to finish',
    'var faultQuery = HttpRequest.newBuilder(URI.create(url + "/" + id + "?waitMs=1000")).build();',
    'var faultStatus = client.send(faultQuery, HttpResponse.BodyHandlers.ofString()).body();',
    `if (!faultStatus.contains("\\"hit\\":{") && System.getenv("CORRAL_TRY") == null) throw new AssertionError("${noneFailed}");`,
  ];
  return { where: 'In a Java test, with java.net.http', lines };
}

function inJavaScript(failure: RequestFault): AsTest {
  const lines = [
    'const url = `${process.env.CORRAL_API_URL}/fail-next`;',
    "const headers = { 'Content-Type': 'application/json' };",
    `const body = JSON.stringify(${orderOf(failure)});`,
    "const { id } = await (await fetch(url, { method: 'POST', headers, body })).json();",
    '// run the code under test here, and wait for it to finish',
    'const { hit } = await (await fetch(`${url}/${id}?waitMs=1000`)).json();',
    `if (!hit && !process.env.CORRAL_TRY) throw new Error('${noneFailed}');`,
  ];
  return { where: 'In a JavaScript test', lines };
}

function inShell(failure: RequestFault): AsTest {
  const order = shellQuote(orderOf(failure));
  return { where: 'In a shell', lines: [`curl -f --json ${order} "$CORRAL_API_URL/fail-next"`] };
}

/** What the HTTP API takes. */
function orderOf({ name, count, kind }: RequestFault): string {
  return quoted({ name, kind, ...(count > 1 && { count }) });
}

/** JSON's texts mean the same in JavaScript, Go, Python and Java; but Go takes no byte order mark as it is. */
function quoted(value: unknown): string {
  return JSON.stringify(value).replaceAll('\ufeff', '\\ufeff');
}
