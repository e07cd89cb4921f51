using System.Globalization;
using System.Text;
using static KvStore.Commands.Scripts.Lua.LuaApi;

namespace KvStore.Commands.Scripts.Lua;

/// <summary>Makes an answer of what a script has returned, by Redis's rules. One that is too large or too deep stops the script. For one result.</summary>
internal sealed unsafe class ResultReader(nint lua, bool isResp3)
{
    private const int BytesPerItem = 32, LongestLine = 4096;

    private readonly Meter* _meter = Meter.Of(lua);
    private long _bytes;

    public Answer Read(int index, int depth = 0)
    {
        if (depth > ScriptLimits.Depth) _meter->Stop(ScriptLimit.Answer);
        if (!Fits(BytesPerItem)) return Answer.None;
        var top = GetTop(lua);
        var answer = TypeOf(lua, index) switch
        {
            LuaType.String => BytesOf(BytesAt(lua, index)),
            // What does not fit is the lowest number, as C makes it on x86.
            LuaType.Number => new Answer.Integer(ToNumber(lua, index) is >= long.MinValue and < long.MaxValue and var number ? (long)number : long.MinValue),
            LuaType.Boolean when isResp3 => new Answer.Marked(AnswerMark.Truth, new Answer.Integer(ToBoolean(lua, index))),
            LuaType.Boolean when ToBoolean(lua, index) != 0 => Answer.One,
            LuaType.Table => ReadTable(index, depth),
            _ => Answer.None,
        };
        SetTop(lua, top);
        return answer;
    }

    private Answer ReadTable(int table, int depth)
    {
        _ = Reserve(lua, 16);
        _meter->Spend(60);
        if (Field(table, "err"u8) == LuaType.String)
        {
            var line = Line();
            return line.Split(' ', 2) is [var code, not "" and var text] ? new Answer.Error(code, text) : new Answer.Error(line, "");
        }
        if (Field(table, "ok"u8) == LuaType.String) return new Answer.Status(Line());
        if (Field(table, "double"u8) == LuaType.Number) return Marked(AnswerMark.Fraction, Written(ToNumber(lua, -1)));
        if (Field(table, "big_number"u8) == LuaType.String) return Marked(AnswerMark.BigNumber, Line());
        if (Field(table, "verbatim_string"u8) == LuaType.Table && GetTop(lua) is var inner
            && Field(inner, "format"u8) == LuaType.String && Field(inner, "string"u8) == LuaType.String)
            return new Answer.Marked(AnswerMark.Verbatim, BytesOf(BytesAt(lua, -1)));
        if (Field(table, "map"u8) == LuaType.Table) return ReadEntries(AnswerMark.Pairs, depth + 2);
        if (Field(table, "set"u8) == LuaType.Table) return ReadEntries(AnswerMark.Members, depth + 2);
        var items = new List<Answer>();
        for (; _meter->Spend(5) && GetItem(lua, table, items.Count + 1) != LuaType.Nil; Pop(lua)) items.Add(Read(GetTop(lua), depth + 1));
        return new Answer.List(items);
    }

    private Answer.Marked ReadEntries(AnswerMark mark, int depth)
    {
        var (table, entries) = (GetTop(lua), new List<Answer[]>());
        for (PushNil(lua); _meter->Spend(100) && _meter->IsInTime() && Next(lua, table) != 0; Pop(lua))
            entries.Add(mark == AnswerMark.Pairs ? [Read(table + 1, depth), Read(table + 2, depth)] : [Read(table + 1, depth)]);
        var sorted = entries.OrderBy(entry => entry[0] is Answer.Bytes name ? Encoding.Latin1.GetString(name.Value.Span) : null, StringComparer.Ordinal);
        return new Answer.Marked(mark, new Answer.List([.. sorted.SelectMany(entry => entry)]));
    }

    private LuaType Field(int table, ReadOnlySpan<byte> name)
    {
        Push(lua, name);
        return Get(lua, table);
    }

    private string Line()
    {
        var bytes = BytesAt(lua, -1);
        var line = Encoding.UTF8.GetString(Words.BeforeZero(bytes[..Math.Min(bytes.Length, LongestLine)])).Replace('\r', ' ').Replace('\n', ' ');
        return Fits(Encoding.UTF8.GetByteCount(line)) ? line : "";
    }

    private Answer BytesOf(ReadOnlySpan<byte> bytes) => Fits(bytes.Length) ? new Answer.Bytes(bytes.ToArray()) : Answer.None;

    private bool Fits(int bytes)
    {
        if ((_bytes += bytes) > ScriptLimits.AnswerBytes) _meter->Stop(ScriptLimit.Answer);
        return _meter->IsInTime();
    }

    private static Answer.Marked Marked(AnswerMark mark, string text) => new(mark, new Answer.Bytes(Encoding.UTF8.GetBytes(text)));

    private static string Written(double number) =>
        double.IsFinite(number) ? number.ToString("g17", CultureInfo.InvariantCulture) : double.IsNaN(number) ? "nan" : number > 0 ? "inf" : "-inf";
}
