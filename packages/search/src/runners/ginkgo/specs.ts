// The specs of a report, and the flags that select exactly some of them.
import type { Report, SpecReport } from './report.js';

/** A container, or the spec's own It. */
export type Node = { readonly text: string; readonly file: string; readonly line: number };

export type Spec = {
  /** From the outermost container to the It. */
  readonly path: readonly Node[];
  /** Specs with the same key differ in nothing that a flag could select, so they run together. */
  readonly key: string;
  /** What -ginkgo.focus is matched against, after the suite's description. */
  readonly text: string;
  readonly state: string;
};

export const keyOf = (path: readonly Node[]): string => JSON.stringify(path);
export const placeOf = ({ file, line }: Node): string => `${file}:${line}`;

export function textOf(path: readonly Node[]): string {
  return path
    .map(({ text }) => text)
    .filter((text) => text !== '')
    .join(' ');
}

export function specOf(report: SpecReport): Spec {
  const texts = [...(report.ContainerHierarchyTexts ?? []), report.LeafNodeText];
  const path = [...(report.ContainerHierarchyLocations ?? []), report.LeafNodeLocation].map(
    ({ FileName = '', LineNumber = 0 }, i) => ({
      text: texts[i] ?? '',
      file: FileName,
      line: LineNumber,
    }),
  );
  return { path, key: keyOf(path), text: textOf(path), state: report.State };
}

export const isSpec = ({ LeafNodeType }: SpecReport): boolean => LeafNodeType === 'It';

/** In the order of the run, including those that are pending or filtered out. */
export function specsOf(report: Report): Spec[] {
  return report.SpecReports.filter(isSpec).map(specOf);
}

/** By text, since table entries and specs from a loop share a line. Others with the same text are skipped by line. */
export function flagsToSelect(
  wanted: readonly Spec[],
  all: readonly Spec[],
  description: string,
): string[] {
  const texts = new Set(wanted.map(({ text }) => text));
  const ours = new Set(wanted.flatMap(({ path }) => path.map(placeOf)));
  const skipped = all
    .filter(({ text }) => texts.has(text))
    .flatMap(({ path }) => path.findLast((node) => !ours.has(placeOf(node))) ?? [])
    .map(({ file, line }) => `-ginkgo.skip-file=^${quoted(file)}$:${line}`);
  return [
    ...[...texts].map((text) => `-ginkgo.focus=^${quoted(`${description} ${text}`)}$`),
    ...new Set(skipped),
  ];
}

/** A colon would end the file's name in a filter, and an argument cannot hold a NUL. */
function quoted(text: string): string {
  return text
    .replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')
    .replace(/[:\p{Cc}]/gu, (char) => `\\x{${char.charCodeAt(0).toString(16)}}`);
}
