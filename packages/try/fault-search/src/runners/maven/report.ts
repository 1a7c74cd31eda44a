// Reads Surefire's XML reports.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { SAXParser } from 'sax';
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
    // Return no test cases if the reports cannot be read, because Maven may have ended before it wrote any.
    return [];
  }
}

/**
 * Parses the test cases of an XML report. It tolerates malformed XML and returns the cases that are complete,
 * because Maven may be killed while it writes the report.
 */
function parseTestCases(xml: string): TestCase[] {
  const testCases: TestCase[] = [];
  const openElements: Element[] = [];
  const parser = new SAXParser(true);
  parser.onerror = () => void parser.resume();
  parser.onopentag = ({ name, attributes }) => {
    const element = { name, attributes, children: [], text: '' };
    openElements.at(-1)?.children.push(element);
    openElements.push(element);
  };
  parser.ontext = parser.oncdata = (text) => {
    const element = openElements.at(-1);
    if (element !== undefined && isProblem(element)) element.text += text;
  };
  parser.onclosetag = () => {
    const element = openElements.pop();
    if (element?.name === 'testcase') testCases.push(toTestCase(element));
  };
  parser.write(xml);
  return testCases;
}

type Element = {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: Element[];
  /** The element's text. It is only kept for `<failure>` and `<error>`, because the tests' output can be large. */
  text: string;
};

function isProblem({ name }: Element): boolean {
  return name === 'failure' || name === 'error';
}

function toTestCase({ attributes, children }: Element): TestCase {
  const problem = children.find(isProblem);
  const className = attributes['classname'] ?? '';
  // Strip the parameters from the method name. They follow it in `()`, `[]` or `{}`.
  const method = /^[\p{L}\p{N}_$]+(?=$|[[({])/u.exec(attributes['name'] ?? '')?.[0];
  return {
    className,
    method: method === className ? undefined : method,
    isSkipped: children.some(({ name }) => name === 'skipped'),
    isRetried: children.some(({ name }) => /^(?:flaky|rerun)(?:Failure|Error)$/.test(name)),
    problem: problem && {
      isAssertion: problem.name === 'failure',
      type: problem.attributes['type'] ?? '',
      trace: problem.text || (problem.attributes['message'] ?? ''),
    },
  };
}
