using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Redis.Commands.Numbers;
using static KvStore.Redis.Commands.Scripts.Lua.LuaApi;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// The .NET functions that the Lua libraries call. Scripts cannot reach them. None raises a Lua error or lets an exception into
/// Lua's frames.
/// </summary>
internal static unsafe class HostFunctions
{
    /// <summary>lua_upvalueindex(1).</summary>
    private const int FirstUpvalue = -1_001_001;

    private static readonly (string Name, Func<nint, int> Run)[] All =
    [
        ("spend", Spend), ("command", Command), ("knows", Knows), ("search", LuaPattern.Search), ("sha1", Sha1),
        ("compile", Compile), ("allows", Allows),
    ];

    [ThreadStatic]
    private static ScriptCalls? _calls;

    [ThreadStatic]
    private static Exception? _thrown;

    /// <summary>Pushes a table of the functions, keyed by name.</summary>
    public static void PushAll(nint lua)
    {
        PushTable(lua, 0, 0);
        for (var i = 0; i < All.Length; i++)
        {
            Push(lua, Encoding.ASCII.GetBytes(All[i].Name));
            PushNumber(lua, i);
            PushFunction(lua, &Enter, 1);
            Set(lua, -3);
        }
        Push(lua, "null"u8);
        PushPointer(lua, 0);
        Set(lua, -3);
    }

    /// <summary>
    /// Calls the function on the stack, whose commands go to <paramref name="calls"/>; false if it raised an error.
    /// </summary>
    public static bool CallWith(ScriptCalls calls, nint lua, int arguments, int results)
    {
        var meter = LuaMeter.Of(lua);
        _calls = calls;
        _thrown = null;
        meter->IsInLua = true;
        var status = Call(lua, arguments, results);
        meter->IsInLua = false;
        _calls = null;
        if (Thrown is { } thrown) ExceptionDispatchInfo.Throw(thrown);
        return status == 0;
    }

    private static Exception? Thrown => _thrown;

    [UnmanagedCallersOnly]
    private static int Enter(nint lua)
    {
        var meter = LuaMeter.Of(lua);
        meter->IsInLua = false;
        try
        {
            return meter->Spend(8) ? All[(int)ToNumber(lua, FirstUpvalue)].Run(lua) : 0;
        }
        catch (Exception exception)
        {
            _thrown = exception;
            meter->Stop(ScriptLimit.Time);
            return 0;
        }
        finally
        {
            meter->IsInLua = true;
        }
    }

    private static int Spend(nint lua)
    {
        PushBoolean(lua, LuaMeter.Of(lua)->Spend((long)Math.Clamp(ToNumber(lua, 1), 0, int.MaxValue)) ? 1 : 0);
        return 1;
    }

    private static int Command(nint lua)
    {
        if (WordsOf(lua) is not { } words) return 0;
        var reply = _calls!.Run(words, out var steps);
        var meter = LuaMeter.Of(lua);
        if (_calls.HasTooManyKeys) meter->Stop(ScriptLimit.Keys);
        meter->Hold(-ScriptCalls.SizeOf(words));
        if (!meter->Spend(50 + steps)) return 0;
        PushAnswer(lua, reply, isResp3: ToBoolean(lua, 2) != 0);
        return 1;
    }

    private static int Allows(nint lua)
    {
        if (WordsOf(lua) is not { } words) return 0;
        PushBoolean(lua, _calls?.Allows(words) != false ? 1 : 0);
        LuaMeter.Of(lua)->Hold(-ScriptCalls.SizeOf(words));
        return 1;
    }

    /// <summary>
    /// Copies the command in the first argument, and charges its memory, which the caller releases. Returns null if the script
    /// has reached a limit.
    /// </summary>
    private static List<ReadOnlyMemory<byte>>? WordsOf(nint lua)
    {
        var meter = LuaMeter.Of(lua);
        var words = new List<ReadOnlyMemory<byte>>();
        for (; GetItem(lua, 1, words.Count + 1) != LuaType.Nil; Pop(lua))
        {
            // These bytes leave Lua's memory limit and may be retained, so their step cost bounds them.
            var word = TypeOf(lua, -1) == LuaType.Number ? ArgumentOf(ToNumber(lua, -1)) : BytesAt(lua, -1);
            if (!meter->Spend(30 + word.Length / 3)) return null;
            if (!meter->Hold(word.Length)) return null;
            words.Add(word.ToArray());
        }
        return words;
    }

    /// <summary>Unlike a double in a reply, an argument keeps the sign of a NaN and loses that of a zero.</summary>
    private static ReadOnlySpan<byte> ArgumentOf(double number) =>
        double.IsNaN(number) && double.IsNegative(number) ? "-nan"u8 : DoubleText.Write(number == 0 ? 0 : number);

    private static void PushAnswer(nint lua, Reply reply, bool isResp3)
    {
        _ = Reserve(lua, 4);
        switch (reply)
        {
            case Reply.Integer integer:
                PushNumber(lua, integer.Value);
                break;
            case Reply.Bytes bytes:
                Push(lua, bytes.Value.Span);
                break;
            case Reply.Status status:
                PushField(lua, "ok"u8, status.Word);
                break;
            case Reply.Error error:
                PushField(lua, "err"u8, $"{error.Code} {error.Text}");
                break;
            case Reply.List list:
                PushTable(lua, list.Items.Count, 0);
                for (var i = 0; i < list.Items.Count && LuaMeter.Of(lua)->Spend(4); i++)
                {
                    PushAnswer(lua, list.Items[i], isResp3);
                    SetItem(lua, -2, i + 1);
                }
                break;
            case Reply.Marked marked when isResp3:
                PushMarked(lua, marked);
                break;
            case Reply.Marked marked:
                PushAnswer(lua, marked.Plain, isResp3);
                break;
            case Reply.Nothing when isResp3:
                PushNil(lua);
                break;
            case Reply.Nothing:
                PushBoolean(lua, 0);
                break;
            default:
                PushField(lua, "err"u8, "ERR the command was run, but a script can't read its type of reply");
                break;
        }
    }

    private static void PushMarked(nint lua, Reply.Marked marked)
    {
        switch (marked)
        {
            case (ReplyMark.Fraction, Reply.Bytes digits):
                PushTable(lua, 0, 1);
                Push(lua, "double"u8);
                PushNumber(lua, DoubleText.Read(digits.Value.Span) ?? double.NaN);
                Set(lua, -3);
                break;
            case (ReplyMark.Pairs or ReplyMark.Members, Reply.List { Items: var items }):
                PushTable(lua, 0, 1);
                Push(lua, marked.Mark == ReplyMark.Pairs ? "map"u8 : "set"u8);
                PushTable(lua, 0, 0);
                for (var i = 0; i < items.Count && LuaMeter.Of(lua)->Spend(8); i++)
                {
                    PushAnswer(lua, items[i], isResp3: true);
                    if (marked.Mark == ReplyMark.Pairs) PushAnswer(lua, items[++i], isResp3: true);
                    else PushBoolean(lua, 1);
                    Set(lua, -3);
                }
                Set(lua, -3);
                break;
            case (ReplyMark.Keyed, Reply.List list):
                var flat = new Reply.List([.. list.Items.OfType<Reply.List>().SelectMany(couple => couple.Items)]);
                PushMarked(lua, new Reply.Marked(ReplyMark.Pairs, flat));
                break;
            case (ReplyMark.Couples, Reply.List list):
                PushAnswer(lua, new Reply.List([.. list.Items.Chunk(2).Select(couple => new Reply.List(couple))]), isResp3: true);
                break;
            default:
                PushAnswer(lua, marked.Plain, isResp3: true);
                break;
        }
    }

    private static void PushField(nint lua, ReadOnlySpan<byte> name, string text)
    {
        PushTable(lua, 0, 1);
        Push(lua, name);
        Push(lua, Encoding.UTF8.GetBytes(text));
        Set(lua, -3);
    }

    private static int Knows(nint lua)
    {
        PushBoolean(lua, ScriptCalls.Knows(BytesAt(lua, 1)) ? 1 : 0);
        return 1;
    }

    private static int Sha1(nint lua)
    {
        var bytes = BytesAt(lua, 1);
        if (!LuaMeter.Of(lua)->Spend(100 + bytes.Length / 4)) return 0;
        Push(lua, Encoding.ASCII.GetBytes(ScriptSource.DigestOf(bytes)));
        return 1;
    }

    private static int Compile(nint lua)
    {
        var source = BytesAt(lua, 1);
        if (!LuaMeter.Of(lua)->Spend(500 + 100L * source.Length)) return 0;
        if (Lua51Rewriter.Compile(lua, source, "=loadstring") is not { } wrong) return 1;
        PushNil(lua);
        Push(lua, Encoding.UTF8.GetBytes(wrong));
        return 2;
    }
}
