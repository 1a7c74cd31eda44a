// Reads the specs of a report, and builds the flags that select exactly some of them.
import { escapeRegExp } from '@corral/kit';
import type { Report, SpecReport } from './report.js';

/** One level of a spec's path: a container such as `Describe`, or the spec's own `It`. */
export type Node = { readonly text: string; readonly file: string; readonly line: number };

export type Spec = {
  /** The nodes from the outermost container down to the spec's `It`. */
  readonly path: readonly Node[];
  /** Identifies the spec. Ginkgo's flags cannot tell specs with the same key apart, so those always run together. */
  readonly key: string;
  /** The spec's full text. Ginkgo matches -ginkgo.focus against the suite's description followed by this text. */
  readonly text: string;
  readonly state: string;
};

/** A focus pattern that matches no spec. */
export const matchNothing = '^$';
export const focusOnNothing = `-ginkgo.focus=${matchNothing}`;

export const toSpecKey = (path: readonly Node[]): string => JSON.stringify(path);
export const formatLocation = ({ file, line }: Node): string => `${file}:${line}`;

export function joinTexts(path: readonly Node[]): string {
  return path
    .map(({ text }) => text)
    .filter((text) => text !== '')
    .join(' ');
}

export function toSpec(report: SpecReport): Spec {
  const texts = [...(report.ContainerHierarchyTexts ?? []), report.LeafNodeText];
  const path = [...(report.ContainerHierarchyLocations ?? []), report.LeafNodeLocation].map(
    ({ FileName = '', LineNumber = 0 }, i) => ({
      text: texts[i] ?? '',
      file: FileName,
      line: LineNumber,
    }),
  );
  return { path, key: toSpecKey(path), text: joinTexts(path), state: report.State };
}

export const isSpec = ({ LeafNodeType }: SpecReport): boolean => LeafNodeType === 'It';

/** Returns the specs in run order, including pending and filtered ones. */
export function listSpecs(report: Report): Spec[] {
  return report.SpecReports.filter(isSpec).map(toSpec);
}

/**
 * Returns the flags that make Ginkgo run only the selected specs. The flags select specs by their text, because
 * table entries and specs from a loop share a source line. If other specs have the same text, further flags skip
 * them by their source line.
 */
export function toSelectionFlags(
  selected: readonly Spec[],
  all: readonly Spec[],
  description: string,
): string[] {
  const texts = new Set(selected.map(({ text }) => text));
  const selectedLocations = new Set(selected.flatMap(({ path }) => path.map(formatLocation)));
  const skipped = all
    .filter(({ text }) => texts.has(text))
    .flatMap(
      ({ path }) => path.findLast((node) => !selectedLocations.has(formatLocation(node))) ?? [],
    )
    .map(({ file, line }) => `-ginkgo.skip-file=^${escapePattern(file)}$:${line}`);
  return [
    ...[...texts].map((text) => `-ginkgo.focus=^${escapePattern(`${description} ${text}`)}$`),
    ...new Set(skipped),
  ];
}

/**
 * Escapes a text for use in a Ginkgo filter. Colons are escaped because Ginkgo reads a colon as the end of a file
 * name. Control characters are escaped because a command-line argument cannot contain a NUL.
 */
function escapePattern(text: string): string {
  return escapeRegExp(text).replace(
    /[:\p{Cc}]/gu,
    (char) => `\\x{${char.charCodeAt(0).toString(16)}}`,
  );
}
