// Reads Surefire's XML reports.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readOutput, rethrowIfTooLarge } from '../files.js';

export type Problem = {
  readonly isAssertion: boolean;
  readonly type: string;
  readonly trace: string;
};

export type TestCase = {
  readonly className: string;
  /** The test method. Undefined if the entry is about the class itself, such as a failure of @BeforeAll. */
  readonly method: string | undefined;
  readonly isSkipped: boolean;
  readonly isRetried: boolean;
  readonly problem: Problem | undefined;
};

const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
};

/** Reads the reports of one run, and removes its files from the user's project. */
export function takeReports(directory: string, runName: string): TestCase[] {
  try {
    const belongsToRun = (file: string): boolean =>
      file.replace(/(?:-output)?\.\w+$/, '').endsWith(`-${runName}`);
    return readdirSync(directory)
      .filter(belongsToRun)
      .sort()
      .flatMap((file) => {
        const path = join(directory, file);
        try {
          const xml = file.endsWith('.xml') ? readOutput(path) : '';
          return parseTestCases(xml.replaceAll(`(${runName})`, ''));
        } finally {
          rmSync(path, { force: true });
        }
      });
  } catch (error) {
    rethrowIfTooLarge(error);
    // Maven ended before it wrote a report.
    return [];
  }
}

function parseTestCases(xml: string): TestCase[] {
  // Escape the contents of CDATA sections, so that every remaining `<` starts a tag.
  const escaped = xml.replace(/<!\[CDATA\[([^]*?)\]\]>/g, (_, text: string) =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;'),
  );
  return findElements(escaped, 'testcase').map(({ attribute, content }) => {
    const [problem] = findElements(content, 'failure|error');
    const className = attribute('classname');
    // Strip the parameters from the method name. They follow it in `()`, `[]` or `{}`.
    const method = /^[\p{L}\p{N}_$]+(?=$|[[({])/u.exec(attribute('name'))?.[0];
    return {
      className,
      method: method === className ? undefined : method,
      isSkipped: content.includes('<skipped'),
      isRetried: /<(?:flaky|rerun)(?:Failure|Error)\b/.test(content),
      problem: problem && {
        isAssertion: problem.name === 'failure',
        type: problem.attribute('type'),
        trace: decodeEntities(problem.content) || problem.attribute('message'),
      },
    };
  });
}

type Element = {
  readonly name: string;
  readonly content: string;
  readonly attribute: (name: string) => string;
};

function findElements(xml: string, names: string): Element[] {
  const pattern = new RegExp(
    `<(${names})((?:\\s+[\\w:-]+="[^"]*")*)\\s*(?:/>|>([^]*?)</\\1>)`,
    'g',
  );
  return [...xml.matchAll(pattern)].map(([, name = '', attributes = '', content = '']) => ({
    name,
    content,
    attribute: (key) =>
      decodeEntities(new RegExp(`\\s${key}="([^"]*)"`).exec(attributes)?.[1] ?? ''),
  }));
}

const decodeEntities = (text: string): string =>
  text.replace(/&(?:#(\d+|x[\da-fA-F]+)|(\w+));/g, (entity, code?: string, name?: string) =>
    code === undefined
      ? (entities[name ?? ''] ?? entity)
      : String.fromCodePoint(Number(`0${code}`)),
  );
