// Finds the small mutations that can be applied to a source file, and instruments the source with
// all of them at once. Each has an ID and is inactive until switch.ts activates it, so one process
// can test hundreds without reloading any code.
import { parseSync } from 'vite';

/** One mutation at one location. */
export type Change = {
  readonly id: number;
  readonly line: number;
  /** The text of the source line. */
  readonly lineText: string;
  /** The original text. `to` is its replacement. */
  readonly from: string;
  readonly to: string;
  /** The concrete replacement, for a group of mutations that are reported as one. */
  readonly such: string | undefined;
};

export type Changeable = { readonly changes: readonly Change[]; readonly code: string };

type Node = { readonly type: string; readonly start: number; readonly end: number } & Readonly<
  Record<string, unknown>
>;

/**
 * How a node is used, which determines its mutations. A `condition` is replaced with true and with
 * false. An operand of `&&` (`with`) is replaced only with true, and one of `||` (`without`) only
 * with false. A `value` is passed on to other code. A `link` is part of an optional chain such as
 * `a?.b.c`, and cannot be wrapped on its own.
 */
type Place = 'condition' | 'with' | 'without' | 'value' | 'link' | 'other';

const boundaries = new Map([
  ['<', '<='],
  ['<=', '<'],
  ['>', '>='],
  ['>=', '>'],
]);
const calculations = new Map([
  ['+', '-'],
  ['-', '+'],
  ['*', '/'],
  ['/', '*'],
  ['%', '*'],
  ['&', '|'],
  ['|', '&'],
  ['<<', '>>'],
  ['>>', '<<'],
  ['>>>', '<<'],
]);
const methods = new Map([
  ['min', 'max'],
  ['max', 'min'],
  ['some', 'every'],
  ['every', 'some'],
]);
const changeableValues = new Set([
  'AwaitExpression',
  'ChainExpression',
  'Identifier',
  'MemberExpression',
  'CallExpression',
  'BinaryExpression',
  'UnaryExpression',
]);
const comparisons = /^([<>]=?|[!=]==?|in|instanceof)$/;
/** TypeScript-only nodes that wrap runtime code. All other TypeScript nodes are types. */
const wrappers = /^TS(AsExpression|NonNullExpression|SatisfiesExpression|ParameterProperty)$/;
const functions = /Function|^MethodDefinition$|^PropertyDefinition$/;
/** Binding patterns, template strings and throw statements are not mutated. */
const unchanged = /^(ObjectPattern|ArrayPattern|TemplateLiteral|ThrowStatement)$/;
const loops = /^(While|DoWhile|For|ForOf)Statement$/;
/** Log calls are not mutated, because no test should depend on them. */
const telling = /^(debug|info|warn|error|log)$/;

/**
 * Returns the mutations of a source and its instrumented code. `firstId` must be positive, because
 * ID 0 means no mutation.
 */
export function changesOf(text: string, firstId: number): Changeable {
  const { program, errors } = parseSync('source.ts', text);
  if (errors[0] !== undefined) throw new Error(errors[0].message);
  return new Finder(text, firstId).find(program as unknown as Node);
}

/** Adds a step counter to every loop, so that a loop that a mutation has made infinite can be stopped. */
export function countingSteps(text: string): string {
  const pieces: { readonly at: number; readonly text: string }[] = [];
  const look = (node: Node): void => {
    const body = node['body'] as Node | undefined;
    if (loops.test(node.type) && body !== undefined) {
      const isBlock = body.type === 'BlockStatement';
      pieces.push({
        at: isBlock ? body.start + 1 : body.start,
        text: `${isBlock ? '' : '{'}$change.step();`,
      });
      if (!isBlock) pieces.push({ at: body.end, text: '}' });
    }
    for (const child of below(node)) look(child);
  };
  look(parseSync('source.ts', text).program as unknown as Node);
  let code = '';
  let done = 0;
  for (const { at, text: piece } of pieces.sort((one, other) => one.at - other.at)) {
    code += text.slice(done, at) + piece;
    done = at;
  }
  return code + text.slice(done);
}

class Finder {
  readonly #text: string;
  readonly #changes: Change[] = [];
  /**
   * The text to insert before and after nodes, by source offset. Outer nodes are visited first, so
   * their text encloses that of inner nodes.
   */
  readonly #before = new Map<number, string>();
  readonly #after = new Map<number, string>();
  /**
   * Property paths such as `core.log.lastIndex`, grouped by their root object. Paths on `this` are
   * also grouped by class.
   */
  readonly #paths = new Map<string, Set<string>>();
  #class = 0;
  #nextId: number;

  constructor(text: string, firstId: number) {
    this.#text = text;
    this.#nextId = firstId;
  }

  find(program: Node): Changeable {
    this.#findPaths(program, program);
    // Mutate only function bodies. Code that runs once at module load cannot be switched afterward.
    for (const node of below(program)) this.#findFunctions(node);
    const places = new Set([...this.#before.keys(), ...this.#after.keys()]);
    let code = '';
    let done = 0;
    for (const place of [...places].sort((a, b) => a - b)) {
      code += this.#text.slice(done, place);
      code += (this.#after.get(place) ?? '') + (this.#before.get(place) ?? '');
      done = place;
    }
    return { changes: this.#changes, code: code + this.#text.slice(done) };
  }

  #findPaths(node: Node, parent: Node): void {
    const isPart = parent.type === 'MemberExpression' || parent['callee'] === node;
    const leave = this.#enter(node);
    if (!isPart && isPath(node)) {
      const paths = this.#pathsLike(node);
      paths.add(this.#textOf(node));
      this.#paths.set(this.#rootOf(node), paths);
    }
    for (const child of below(node)) this.#findPaths(child, node);
    leave();
  }

  /**
   * Tracks the enclosing class, since each class has its own private fields. Returns a function to
   * call when leaving the node.
   */
  #enter(node: Node): () => void {
    const outer = this.#class;
    if (node.type === 'ClassBody') this.#class = node.start;
    return () => (this.#class = outer);
  }

  #pathsLike(path: Node): Set<string> {
    return this.#paths.get(this.#rootOf(path)) ?? new Set();
  }

  #rootOf(path: Node): string {
    const root = this.#textOf(path).split('.')[0] ?? '';
    return root === 'this' ? `this ${this.#class}` : root;
  }

  #findFunctions(node: Node): void {
    if (node.type.startsWith('TS') && !wrappers.test(node.type)) return;
    const leave = this.#enter(node);
    if (functions.test(node.type) && node['static'] !== true) this.#visit(node, 'other');
    else for (const child of below(node)) this.#findFunctions(child);
    leave();
  }

  #visit(node: Node, place: Place): void {
    if (node.type.startsWith('TS') && !wrappers.test(node.type)) return;
    if (unchanged.test(node.type) || (node.type === 'NewExpression' && isError(node))) return;
    // Skip `satisfies never`, which marks code that the types make unreachable.
    if ((node['typeAnnotation'] as Node | undefined)?.type === 'TSNeverKeyword') return;
    if (place !== 'link') this.#change(node, place);
    const leave = this.#enter(node);
    const places = new Map(placesBelow(node, place));
    for (const child of below(node)) {
      if (this.#isTold(node, child)) continue;
      if (node.type === 'Property' && child === node['key']) continue;
      this.#visit(child, places.get(child) ?? 'other');
    }
    leave();
  }

  /** Whether `child` only produces a message, as part of a log call or as the text of an invariant. */
  #isTold(node: Node, child: Node): boolean {
    if (node.type !== 'CallExpression') return false;
    if (isInvariant(node)) return list(node['arguments']).indexOf(child) > 0;
    return telling.test(this.#methodOf(node));
  }

  #change(node: Node, place: Place): void {
    switch (node.type) {
      case 'ExpressionStatement':
        this.#removable(node, node['expression'] as Node);
        return;
      case 'ContinueStatement':
        this.#removal(node);
        return;
      case 'ReturnStatement':
        if (node['argument'] === null) this.#removal(node);
        return;
      case 'Property':
        this.#shorthand(node);
        return;
      default:
        this.#expression(node, place);
    }
  }

  #removable(node: Node, expression: Node): void {
    if (node['directive'] !== undefined && node['directive'] !== null) return;
    if (expression.type === 'CallExpression') {
      const isSuper = (expression['callee'] as Node).type === 'Super';
      if (isSuper || telling.test(this.#methodOf(expression))) return;
    }
    this.#removal(node);
  }

  #removal(node: Node): void {
    this.#insert(node, `{if(!${this.#wake(node, '')}){`, '}}');
  }

  #expression(node: Node, place: Place): void {
    const others = this.#others(node, place);
    if (others.length > 0) {
      const cases = others.map((to) => `${this.#wake(node, to)}?(${to}):`);
      this.#insert(node, `(${cases.join('')}(`, '))');
    }
    if (place === 'value' && this.#isValue(node)) this.#value(node);
  }

  /** Returns the source texts that can replace an expression. */
  #others(node: Node, place: Place): readonly string[] {
    const others: string[] = [];
    const { type } = node;
    const operator = String(node['operator']);
    const isLiteral = type === 'Literal';
    if (!isLiteral && (place === 'condition' || place === 'with')) others.push('true');
    if (!isLiteral && (place === 'condition' || place === 'without')) others.push('false');
    if (type === 'LogicalExpression' && (place === 'value' || place === 'other')) {
      others.push(this.#textOf(node['left']), this.#textOf(node['right']));
    }
    if (type === 'BinaryExpression') {
      const other =
        boundaries.get(operator) ?? (this.#isText(node) ? undefined : calculations.get(operator));
      if (other !== undefined) {
        others.push(`${this.#textOf(node['left'])} ${other} ${this.#textOf(node['right'])}`);
      }
    }
    if (type === 'CallExpression') others.push(...this.#otherCalls(node));
    return others;
  }

  #otherCalls(node: Node): readonly string[] {
    const callee = node['callee'] as Node;
    const other = methods.get(this.#methodOf(node));
    if (callee.type !== 'MemberExpression' || callee['optional'] === true) return [];
    const object = this.#textOf(callee['object']);
    const rest = this.#text.slice((callee['property'] as Node).end, node.end);
    if (other !== undefined) return [`${object}.${other}${rest}`];
    return this.#methodOf(node) === 'filter' ? [object] : [];
  }

  /**
   * Whether the node may be a number or a boolean. A number is mutated by ±1 and a boolean is
   * negated, and only a run shows which of the two it is.
   */
  #isValue(node: Node): boolean {
    if (node.type === 'Literal') return typeof node['value'] === 'boolean';
    if (node.type === 'BinaryExpression') return comparisons.test(String(node['operator']));
    if (node.type === 'UnaryExpression') return node['operator'] === '!';
    return changeableValues.has(node.type) && this.#textOf(node) !== 'undefined';
  }

  #value(node: Node): void {
    const text = this.#textOf(node);
    const more = this.#id(node, `${text} + 1`);
    const less = changeableValues.has(node.type) ? this.#id(node, `${text} - 1`) : more;
    const paths = isPath(node) ? [...this.#pathsLike(node)].filter((path) => path !== text) : [];
    const to = `another number of ${text.split('.')[0] ?? ''}`;
    const ids = paths.map((path) => this.#id(node, to, path));
    const others = ids.length === 0 ? '' : `,${ids[0] ?? 0},${ids.length},()=>[${paths.join()}]`;
    this.#insert(node, `$change.value(${more},${less},`, `${others})`);
  }

  #shorthand(node: Node): void {
    const value = node['value'] as Node;
    if (node['shorthand'] !== true || value.type !== 'Identifier') return;
    this.#put(this.#before, node.start, `${this.#textOf(value)}: `);
  }

  #isText(node: Node): boolean {
    const sides = [node['left'], node['right']] as readonly Node[];
    return sides.some(
      (side) =>
        side.type === 'TemplateLiteral' ||
        (side.type === 'Literal' && typeof side['value'] === 'string') ||
        (side.type === 'BinaryExpression' && this.#isText(side)),
    );
  }

  #methodOf(call: Node): string {
    const callee = call['callee'] as Node;
    return callee.type === 'MemberExpression' ? this.#textOf(callee['property']) : '';
  }

  #textOf(node: unknown): string {
    const { start, end } = node as Node;
    return this.#text.slice(start, end);
  }

  #wake(node: Node, to: string): string {
    return `$change.isActive(${this.#id(node, to)})`;
  }

  #id(node: Node, to: string, such?: string): number {
    const id = this.#nextId;
    this.#nextId += 1;
    const line = this.#text.slice(0, node.start).split('\n').length;
    const lineText = oneLine(this.#text.split('\n')[line - 1] ?? '');
    this.#changes.push({
      id,
      line,
      lineText,
      from: oneLine(this.#textOf(node)),
      to: oneLine(to),
      such,
    });
    return id;
  }

  #insert(node: Node, before: string, after: string): void {
    this.#put(this.#before, node.start, before);
    this.#after.set(node.end, after + (this.#after.get(node.end) ?? ''));
  }

  #put(where: Map<number, string>, place: number, text: string): void {
    where.set(place, (where.get(place) ?? '') + text);
  }
}

/** Returns the context of each child for which the context matters. */
function placesBelow(node: Node, place: Place): readonly (readonly [unknown, Place])[] {
  const at = (key: string, its: Place): readonly [unknown, Place] => [node[key], its];
  switch (node.type) {
    case 'IfStatement':
    case 'WhileStatement':
    case 'DoWhileStatement':
    case 'ForStatement':
      return [at('test', 'condition')];
    case 'ConditionalExpression':
      return [at('test', 'condition'), at('consequent', place), at('alternate', place)];
    case 'LogicalExpression':
      return logicalPlaces(node, place).map((its, index) =>
        at(index === 0 ? 'left' : 'right', its),
      );
    case 'ParenthesizedExpression':
    case 'TSAsExpression':
    case 'TSNonNullExpression':
    case 'TSSatisfiesExpression':
      return [at('expression', place)];
    case 'ChainExpression':
      return [at('expression', 'link')];
    case 'MemberExpression':
      return place === 'link' ? [at('object', 'link')] : [];
    case 'ReturnStatement':
      return [at('argument', 'value')];
    case 'ArrowFunctionExpression':
      return [at('body', 'value')];
    case 'Property':
      return [at('value', 'value')];
    case 'VariableDeclarator':
      return [at('init', 'value')];
    case 'AssignmentExpression':
      return [at('right', 'value')];
    case 'CallExpression':
      return [
        ...(place === 'link' ? [at('callee', 'link')] : []),
        ...list(node['arguments']).map((argument) => [argument, 'value'] as const),
      ];
    default:
      return [];
  }
}

function logicalPlaces(node: Node, place: Place): readonly [Place, Place] {
  const operator = node['operator'];
  const isCondition = place === 'condition' || place === 'with' || place === 'without';
  if (operator === '??' || !isCondition) return ['other', place === 'value' ? 'value' : 'other'];
  return operator === '&&' ? ['with', 'with'] : ['without', 'without'];
}

/** Returns a node's direct children, in order. */
function below(node: Node): readonly Node[] {
  return Object.values(node)
    .flat()
    .filter((value): value is Node => typeof (value as Node | null)?.type === 'string');
}

/** Whether the node is a chain of plain property names, such as `core.log.lastIndex`. */
function isPath(node: Node): boolean {
  if (node.type !== 'MemberExpression' || node['computed'] === true || node['optional'] === true)
    return false;
  const object = node['object'] as Node;
  return object.type === 'Identifier' || object.type === 'ThisExpression' || isPath(object);
}

function list(value: unknown): readonly Node[] {
  return value as readonly Node[];
}

function isInvariant(call: Node): boolean {
  return (call['callee'] as Node)['name'] === 'invariant';
}

function isError(node: Node): boolean {
  return /Error$/.test(String((node['callee'] as Node)['name']));
}

function oneLine(text: string): string {
  return text.replace(/\s+/g, ' ').trim();
}
