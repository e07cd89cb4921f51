using System.Text.Json;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Transfer.Tables;

/// <summary>
/// An item, or a table's definition. An entry with neither announces items, so that the consumer looks up their table before the
/// reader asks for its key.
/// </summary>
/// <param name="Line">The line on which it begins.</param>
/// <param name="Table">The table, if the format names one for each item. Otherwise the last such definition applies.</param>
/// <param name="Item">The item.</param>
/// <param name="Definition">The definition.</param>
internal readonly record struct TableEntry(long Line, string? Table = null, Item? Item = null, JsonElement? Definition = null);
