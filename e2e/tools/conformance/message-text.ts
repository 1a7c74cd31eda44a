// Parses and formats gRPC messages in a compact YAML notation such as `{key: a, limit: 2}`. Field
// names are those of etcd's .proto files.
import type { Field, MessageTable } from '@corral/v3-protocol';
import { protoNameOf } from '@corral/v3-protocol';
import { parse } from 'yaml';

export function parseMessage(table: MessageTable, text: string): object {
  return toMessage(table, parse(text, { intAsBigInt: true }));
}

function toMessage(table: MessageTable, value: unknown): object {
  const message: Record<string, unknown> = {};
  for (const [protoName, fieldValue] of Object.entries(value ?? {})) {
    const entry = Object.entries(table.fields).find(
      ([name, field]) => protoNameOf(name, field) === protoName,
    );
    if (entry === undefined) throw new Error(`${table.name} has no ${protoName}`);
    const [name, field] = entry;
    message[name] = field.repeated
      ? (fieldValue as unknown[]).map((element) => toFieldValue(field, element))
      : toFieldValue(field, fieldValue);
  }
  return message;
}

function toFieldValue(field: Field, value: unknown): unknown {
  switch (field.kind) {
    case 'message':
      return toMessage((field.message as () => MessageTable)(), value);
    case 'enum':
      return typeof value === 'string' ? field.names?.indexOf(value) : Number(value);
    case 'int':
    case 'uint':
    case 'uint32':
      return Number(value);
    case 'bytes':
    case 'text':
      return String(value);
    case 'id':
    case 'uid':
    case 'bool':
      return value;
  }
}

/** Omits fields that have their zero value. */
export function formatMessage(table: MessageTable, message: object): string {
  const values = message as Readonly<Record<string, unknown>>;
  const formattedFields = Object.entries(table.fields).flatMap(([name, field]) => {
    const value = values[name] ?? field.zero;
    const list = field.repeated ? (value as unknown[]) : undefined;
    if (list === undefined ? value === field.zero : list.length === 0) return [];
    const text =
      list === undefined
        ? formatFieldValue(field, value)
        : `[${list.map((element) => formatFieldValue(field, element)).join(', ')}]`;
    return [`${protoNameOf(name, field)}: ${text}`];
  });
  return `{${formattedFields.join(', ')}}`;
}

function formatFieldValue(field: Field, value: unknown): string {
  switch (field.kind) {
    case 'message':
      return formatMessage((field.message as () => MessageTable)(), value as object);
    case 'enum':
      return field.names?.[value as number] ?? String(value);
    case 'bytes':
    case 'text': {
      const text = value as string;
      if (text.length > 1000) return `(${text.length} bytes)`;
      return /^[\w/.-]+$/.test(text) ? text : JSON.stringify(text);
    }
    default:
      return String(value);
  }
}
