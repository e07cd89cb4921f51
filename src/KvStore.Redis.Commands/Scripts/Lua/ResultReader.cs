using System.Text;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.Scripts.Lua.LuaApi;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// Converts one script result to a reply by Redis's rules. A result that is too large or too deep stops the script.
/// </summary>
internal sealed unsafe class ResultReader(nint lua, bool isResp3)
{
    private const int BytesPerItem = 32, LongestLine = 4096;

    private readonly LuaMeter* _meter = LuaMeter.Of(lua);
    private long _bytes;

    public Reply Read(int index, int depth = 0)
    {
        if (depth > ScriptLimits.Depth) _meter->Stop(ScriptLimit.Answer);
        if (!Fits(BytesPerItem)) return Reply.None;
        var top = GetTop(lua);
        var reply = TypeOf(lua, index) switch
        {
            LuaType.String => BytesOf(BytesAt(lua, index)),
            LuaType.Number => new Reply.Integer(Truncate(ToNumber(lua, index))),
            LuaType.Boolean when isResp3 => new Reply.Marked(ReplyMark.Truth, new Reply.Integer(ToBoolean(lua, index))),
            LuaType.Boolean when ToBoolean(lua, index) != 0 => Reply.One,
            LuaType.Table => ReadTable(index, depth),
            _ => Reply.None,
        };
        SetTop(lua, top);
        return reply;
    }

    /// <summary>An out-of-range number becomes the minimum integer, as in C on x86.</summary>
    private static long Truncate(double number) => number is >= long.MinValue and < long.MaxValue ? (long)number : long.MinValue;

    private Reply ReadTable(int table, int depth)
    {
        _ = Reserve(lua, 16);
        _meter->Spend(60);
        if (Field(table, "err"u8) == LuaType.String)
        {
            var line = Line();
            return line.Split(' ', 2) is [var code, var text] && text.Length > 0
                ? new Reply.Error(code, text)
                : new Reply.Error(line, "");
        }
        if (Field(table, "ok"u8) == LuaType.String) return new Reply.Status(Line());
        if (Field(table, "double"u8) == LuaType.Number) return MemberReplies.Fraction(ToNumber(lua, -1));
        if (Field(table, "big_number"u8) == LuaType.String)
            return new Reply.Marked(ReplyMark.BigNumber, new Reply.Bytes(Encoding.UTF8.GetBytes(Line())));
        if (Field(table, "verbatim_string"u8) == LuaType.Table && GetTop(lua) is var inner
            && Field(inner, "format"u8) == LuaType.String && Field(inner, "string"u8) == LuaType.String)
            return new Reply.Marked(ReplyMark.Verbatim, BytesOf(BytesAt(lua, -1)));
        if (Field(table, "map"u8) == LuaType.Table) return ReadEntries(ReplyMark.Pairs, depth + 2);
        if (Field(table, "set"u8) == LuaType.Table) return ReadEntries(ReplyMark.Members, depth + 2);
        var items = new List<Reply>();
        for (; _meter->Spend(5) && GetItem(lua, table, items.Count + 1) != LuaType.Nil; Pop(lua))
            items.Add(Read(GetTop(lua), depth + 1));
        return new Reply.List(items);
    }

    private Reply.Marked ReadEntries(ReplyMark mark, int depth)
    {
        var table = GetTop(lua);
        var entries = new List<Reply[]>();
        for (PushNil(lua); _meter->Spend(100) && _meter->IsInTime() && Next(lua, table) != 0; Pop(lua))
            entries.Add(mark == ReplyMark.Pairs ? [Read(table + 1, depth), Read(table + 2, depth)] : [Read(table + 1, depth)]);
        var sorted = entries.OrderBy(
            entry => entry[0] is Reply.Bytes name ? Encoding.Latin1.GetString(name.Value.Span) : null, StringComparer.Ordinal);
        return new Reply.Marked(mark, new Reply.List([.. sorted.SelectMany(entry => entry)]));
    }

    private LuaType Field(int table, ReadOnlySpan<byte> name)
    {
        Push(lua, name);
        return Get(lua, table);
    }

    private string Line()
    {
        var bytes = BytesAt(lua, -1);
        var line = Encoding.UTF8.GetString(ArgumentParser.BeforeZero(bytes[..Math.Min(bytes.Length, LongestLine)]))
            .Replace('\r', ' ').Replace('\n', ' ');
        return Fits(Encoding.UTF8.GetByteCount(line)) ? line : "";
    }

    private Reply BytesOf(ReadOnlySpan<byte> bytes) => Fits(bytes.Length) ? new Reply.Bytes(bytes.ToArray()) : Reply.None;

    private bool Fits(int bytes)
    {
        if ((_bytes += bytes) > ScriptLimits.AnswerBytes) _meter->Stop(ScriptLimit.Answer);
        return _meter->IsInTime();
    }
}
