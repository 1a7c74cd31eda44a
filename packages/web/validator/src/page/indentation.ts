// Auto-indentation for new lines, and indenting or outdenting of blocks of lines.

const indentUnit = '  ';

export function indentAfter(line: string): string {
  // After a list item such as "- name: a", align the new line with the key rather than the hyphen.
  const [prefix = ''] = /^ *(?:- +(?=[\w.-]+:(?:\s|$)))*/.exec(line) ?? [];
  const opensBlock = /:(?: *[|>][-+]?)?$/.test(line);
  return ' '.repeat(prefix.length) + (opensBlock ? indentUnit : '');
}

export function indentLines(lines: readonly string[]): readonly string[] {
  return lines.map((line) => (line === '' ? line : indentUnit + line));
}

export function outdentLines(lines: readonly string[]): readonly string[] {
  return lines.map((line) => line.replace(/^ {1,2}/, ''));
}
