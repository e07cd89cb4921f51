using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>The expression attribute names and values of one request, and which of them it has used. Not thread-safe.</summary>
internal sealed class Placeholders
{
    public const string NamesParameter = "ExpressionAttributeNames";
    public const string ValuesParameter = "ExpressionAttributeValues";

    /// <summary>Names begin with '#' and are held as strings. Values begin with ':'.</summary>
    private readonly OrderedDictionary<string, (AttributeValue Value, bool IsUsed)> _entries = new(StringComparer.Ordinal);
    private long _bytes;

    /// <exception cref="TableException">A placeholder or its value is invalid.</exception>
    public Placeholders(JsonElement? names, JsonElement? values)
    {
        foreach (var (key, text) in Checked(names, NamesParameter, '#'))
        {
            // An empty name is reported as undefined or as unused.
            var name = AttributeValue.Of(text.GetString() ?? "");
            if (!name.Payload.IsEmpty) JsonValueReader.CheckName(name.Payload.Span);
            Add(key, name);
        }
        foreach (var (key, value) in Checked(values, ValuesParameter, ':'))
        {
            try
            {
                Add(key, JsonValueReader.ReadValue(value));
            }
            catch (TableException e)
            {
                throw TableException.Validation($"{ValuesParameter} contains invalid value: {e.Message} for key {key}");
            }
        }
        if (_bytes > ItemLimits.SubstitutionBytes)
            throw TableException.Validation($"{NamesParameter} and {ValuesParameter} exceed the maximum allowed size of 2 MB");
    }

    public static bool IsWordCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character == '_';

    /// <summary>Returns what a placeholder stands for, and marks it as used; null if it is not defined.</summary>
    public AttributeValue? Use(string placeholder)
    {
        if (!_entries.TryGetValue(placeholder, out var entry, out var index)) return null;
        _entries.SetAt(index, (entry.Value, true));
        return entry.Value;
    }

    /// <exception cref="TableException">No expression has used a placeholder.</exception>
    public void CheckAllUsed()
    {
        foreach (var (key, entry) in _entries)
        {
            if (entry.IsUsed) continue;
            var unused = _entries.Where(other => !other.Value.IsUsed && other.Key[0] == key[0]).Select(other => other.Key);
            throw TableException.Validation($"Value provided in {(key[0] == '#' ? NamesParameter : ValuesParameter)} "
                + $"unused in expressions: keys: {{{string.Join(", ", unused)}}}");
        }
    }

    private static OrderedDictionary<string, JsonElement> Checked(JsonElement? map, string parameter, char sigil)
    {
        if (map?.Entries() is not { } entries) return [];
        if (entries.Count == 0) throw TableException.Validation($"{parameter} must not be empty");
        foreach (var key in entries.Keys)
        {
            if (key.Length < 2 || key[0] != sigil || !key.Skip(1).All(IsWordCharacter))
                throw TableException.Validation($"{parameter} contains invalid key: Syntax error; key: \"{key}\"");
            if (key.Length > ItemLimits.PlaceholderBytes)
            {
                throw TableException.Validation($"{parameter} contains invalid key: "
                    + $"The expression attribute map contains a key that is too long; size of key: {key.Length}");
            }
        }
        return entries;
    }

    private void Add(string key, AttributeValue value)
    {
        _entries[key] = (value, false);
        _bytes += key.Length + value.Size;
    }
}
