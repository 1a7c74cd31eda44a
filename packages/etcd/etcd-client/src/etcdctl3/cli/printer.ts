// The output formats of the v3 etcdctl. Each command provides a renderer for every format that it
// supports.
import type { MessageType, ResponseHeader, Sparse, keyValue, MessageOf } from '@corral/v3-protocol';
import { ExitError } from './exit-error.js';
import { goJson } from '../go-format/go-json.js';
import { formatHex, quote } from '../go-format/go-text.js';

type KeyValue = MessageOf<typeof keyValue>;

const outputFormats = ['simple', 'fields', 'json', 'protobuf', 'table'] as const;
type OutputFormat = (typeof outputFormats)[number];

/**
 * One function per supported output format, which renders the complete output as a byte string.
 * Requesting a format that is missing here is an error.
 */
export type Renderers = Partial<Readonly<Record<OutputFormat, () => string>>>;

export type Printer = {
  readonly format: OutputFormat;
  /** Prints a byte string (one character per byte). */
  readonly print: (text: string) => void;
  readonly show: (renderers: Renderers) => void;
  /** Formats a key and its value as the lines of the simple format. */
  readonly formatKeyValue: (kv: KeyValue, valueOnly?: boolean) => string;
};

export function createPrinter(
  formatName: string,
  isHex: boolean,
  write: (bytes: Uint8Array) => void,
): Printer {
  const format = outputFormats.find((candidate) => candidate === formatName);
  if (format === undefined) throw new ExitError('badFeature', 'unsupported output format');
  const print = (text: string): void => {
    if (text !== '') write(Buffer.from(text, 'latin1'));
  };
  const formatBytes = isHex ? formatHex : (bytes: string): string => bytes;
  return {
    format,
    print,
    show: (renderers) => {
      const render = renderers[format];
      if (render === undefined) {
        throw new ExitError('badFeature', `${format} not supported as output format`);
      }
      print(render());
    },
    formatKeyValue: ({ key, value }, valueOnly = false) =>
      `${valueOnly ? '' : `${formatBytes(key)}\n`}${formatBytes(value)}\n`,
  };
}

/** Returns the JSON and protobuf renderers, which every message supports. */
export function messageRenderers<T extends object>(
  type: MessageType<T>,
  message: T,
): Required<Pick<Renderers, 'json' | 'protobuf'>> {
  return {
    json: () => `${goJson(type, message as Sparse<T>)}\n`,
    protobuf: () => type.encode(message as Sparse<T>).toString('latin1'),
  };
}

export function tableRenderers(
  headers: readonly string[],
  rows: readonly (readonly string[])[],
): Required<Pick<Renderers, 'simple' | 'table'>> {
  return {
    simple: () => rows.map((row) => `${row.join(', ')}\n`).join(''),
    table: () => renderTable(headers, rows),
  };
}

function renderTable(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const titles = headers.map((header) => header.toUpperCase());
  const widths = titles.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => (row[column] ?? '').length)),
  );
  const rule = `+${widths.map((width) => '-'.repeat(width + 2)).join('+')}+\n`;
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`;
  const headerLine = line(titles.map((title, column) => center(title, widths[column] ?? 0)));
  const body = rows.map((row) =>
    line(row.map((cell, column) => cell.padStart(widths[column] ?? 0))),
  );
  return `${rule}${headerLine}${rule}${body.join('')}${rule}`;
}

function center(text: string, width: number): string {
  const leftPadding = Math.floor((width - text.length) / 2);
  return text.padStart(text.length + leftPadding).padEnd(width);
}

/** Formats one line of the `fields` format. Strings are quoted as in Go. */
export function fieldLine(name: string, value: string | number | bigint | boolean): string {
  return `"${name}" : ${typeof value === 'string' ? quote(value) : String(value)}\n`;
}

export function headerFields(header: ResponseHeader | undefined): string {
  return (
    fieldLine('ClusterID', header?.clusterId ?? 0n) +
    fieldLine('MemberID', header?.memberId ?? 0n) +
    fieldLine('Revision', header?.revision ?? 0) +
    fieldLine('RaftTerm', header?.raftTerm ?? 0)
  );
}

export function keyValueFields(kv: KeyValue, prefix = ''): string {
  return (
    fieldLine(`${prefix}Key`, kv.key) +
    fieldLine(`${prefix}CreateRevision`, kv.createRevision) +
    fieldLine(`${prefix}ModRevision`, kv.modRevision) +
    fieldLine(`${prefix}Version`, kv.version) +
    fieldLine(`${prefix}Value`, kv.value) +
    fieldLine(`${prefix}Lease`, kv.lease)
  );
}
