// The Tables view: lists the DynamoDB tables, and shows the definition and the items of one, a page at a time.

import { get } from './api.js';
import { h } from './dom.js';
import { Pager } from './pager.js';
import { badge, card, facts, heading, quiet, row, table } from './parts.js';
import { block, fromText, inline } from './stored.js';
import { count, number, size } from './words.js';

/** The reserved bucket that stores all tables. It has no keys, so the other views leave it out. */
export const TABLE_BUCKET = 'kv.tables';

const PAGE = 20, SHORT = 100, ATTRIBUTES = 50;

/** @typedef {{ name: Bytes, type: string, value: Bytes }} Attribute */

/** @type {Pager<TableDescription> | null} */
let list = null;
/** @type {{ name: string, table: TableDescription | null, items: Pager<Attribute[][]> } | null} */
let open = null;

/** @type {View} */
export const tables = {
  title: 'Tables',
  // Counting queries every partition of a table, so nothing is repeated every second.
  enter(_, address) {
    const name = address.get('table');
    [list, open] = name ? [null, opened(name)] : [new Pager(readTables), null];
  },
  render: () => [
    heading('Tables', 'The tables of the DynamoDB API, with their indexes and items.'),
    list && card('All tables', list.render(
      tableList,
      quiet('There is no table that this account may read. Create one with a DynamoDB client, or with kv import.'),
      'The counts leave out partitions that do not reply.')),
    open && card('Table', row(h('h3.key', { tabindex: -1 }, text(open.name)), h('a', { href: '#tables' }, 'All tables')), open.table && details(open.table)),
    open && card('Items', open.items.render(itemList, quiet('There are no items.'), 'Items are in the order of a Scan.')),
  ],
};

/** @param {string} name */
const pathOf = name => `/v1/tables/${encodeURIComponent(name)}`;

/** @param {string} name @param {number[]} [accept] @returns {Promise<TableDescription>} */
const describe = async (name, accept) => (await get(pathOf(name), {}, { accept })).table;

/** A table that has been deleted since it was listed is left out. @param {string} after */
async function readTables(after) {
  /** @type {{ tables: string[], next: string | null }} */
  const { tables, next } = await get('/v1/tables', { after, limit: PAGE });
  return { rows: (await Promise.all(tables.map(name => describe(name, [404])))).filter(Boolean), next };
}

/** @param {string} name */
function opened(name) {
  /** @type {NonNullable<typeof open>} */
  const mine = { name, table: null, items: new Pager(async after => {
    /** @type {[TableDescription, { items: TableItem[], next: string | null }]} */
    const [described, { items, next }] = await Promise.all([describe(name), get(`${pathOf(name)}/items`, { after, limit: PAGE })]);
    mine.table = described;
    return { rows: items.map(item => cellsOf(item, described.KeySchema.map(key => key.AttributeName))), next };
  }) };
  return mine;
}

/** Returns each key attribute, and then all others. @param {TableItem} item @param {string[]} keys */
function cellsOf(item, keys) {
  const others = Object.keys(item).filter(name => !keys.includes(name)).sort();
  return [...keys.map(key => [key]), others].map(names => names.map(name => {
    const [[type, value]] = Object.entries(item[name]);
    return { name: fromText(name), type, value: fromText(typeof value === 'string' ? value : JSON.stringify(value)) };
  }));
}

/** @param {string} stored */
const text = stored => inline(fromText(stored), 255);

/** @param {string} name */
const status = name => badge(name === 'ACTIVE' ? 'good' : name === 'DELETING' ? 'warn' : 'note', name.toLowerCase());

/** Returns the partition key and the sort key of a table or an index. @param {TableDescription} described */
const keysOf = ({ AttributeDefinitions, KeySchema }, schema = KeySchema) => ['HASH', 'RANGE']
  .map(type => schema.filter(key => key.KeyType === type).flatMap(({ AttributeName: name }) =>
    [', ', text(name), ' ', h('small', {}, AttributeDefinitions.find(one => one.AttributeName === name)?.AttributeType)]))
  .map(parts => parts.length > 0 ? parts.slice(1) : '–');

/** @param {TableDescription} described */
const indexesOf = described => [...described.GlobalSecondaryIndexes ?? [], ...described.LocalSecondaryIndexes ?? []];

/** @param {TableDescription[]} all */
const tableList = all => h('div.items', {}, table(
  'Tables and their sizes', ['Table', 'Status', 'Partition key', 'Sort key', '>Indexes', '>Items', '>Data'], all.map(one => [
    h('a', { href: `#tables?${new URLSearchParams({ table: one.TableName })}` }, one.TableName), status(one.TableStatus), ...keysOf(one),
    indexesOf(one).length, number(one.ItemCount), size(one.TableSizeBytes),
  ])));

/** @param {TableDescription} one */
function details(one) {
  const [[partition, sort], indexes, expiry] = [keysOf(one), indexesOf(one), one.TimeToLiveSpecification];
  return [
    facts([
      ['Status', status(one.TableStatus)], ['Partition key', partition], ['Sort key', sort], ['Items', number(one.ItemCount)],
      ['Data', size(one.TableSizeBytes)], ['Time to live', expiry ? text(expiry.AttributeName) : 'off'],
    ]),
    indexes.length > 0 && h('div.items', {}, table(
      'Indexes', ['Index', 'Kind', 'Status', 'Partition key', 'Sort key', 'Projection', '>Items', '>Data'], indexes.map(index => [
        index.IndexName, index.IndexStatus ? 'global' : 'local', status(index.IndexStatus ?? 'ACTIVE'), ...keysOf(one, index.KeySchema),
        index.Projection.ProjectionType.toLowerCase().replace('_', ' '), number(index.ItemCount), size(index.IndexSizeBytes),
      ]))),
  ];
}

/** @param {Attribute} attribute */
const valueOf = ({ value }) => value.length > SHORT ? block(value, 'A long value') : inline(value);

/** @param {Attribute[]} attributes */
const attributeList = attributes => h('div.stack.tight', {},
  attributes.slice(0, ATTRIBUTES).map(one => h('div', {}, inline(one.name), ' ', h('small', {}, one.type), ' ', valueOf(one))),
  attributes.length > ATTRIBUTES && quiet(`and ${count(attributes.length - ATTRIBUTES, 'more attribute')}`));

/** @param {Attribute[][][]} items */
const itemList = items => h('div.items.attributes', {}, table(
  'Items of the table', ['Partition key', ...items[0].length > 2 ? ['Sort key'] : [], 'Attributes'],
  items.map(cells => cells.map((cell, place) => place < cells.length - 1 ? valueOf(cell[0]) : attributeList(cell)))));
