using System.Runtime.InteropServices;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// The functions of Lua's C library that are safe to call from .NET. Lua raises errors with longjmp, which must never cross a
/// managed frame. These functions are protected, or fail only on allocation, and <see cref="LuaMeter"/> never refuses an
/// allocation for .NET. KeraLua supplies the library; its own binding is not used because it copies every string.
/// </summary>
internal static unsafe partial class LuaApi
{
    public const string Library = "lua54";

    /// <summary>Returns a string's bytes, valid while it is on the stack. Returns an empty span for any other type.</summary>
    public static ReadOnlySpan<byte> BytesAt(nint lua, int index)
    {
        nint length;
        return TypeOf(lua, index) == LuaType.String ? new ReadOnlySpan<byte>(ToBytes(lua, index, &length), (int)length) : default;
    }

    public static void Push(nint lua, ReadOnlySpan<byte> bytes) => PushBytes(lua, bytes, bytes.Length);

    public static void Pop(nint lua) => SetTop(lua, -2);

    [LibraryImport(Library, EntryPoint = "lua_newstate")]
    public static partial nint NewState(delegate* unmanaged<LuaMeter*, void*, nuint, nuint, void*> allocate, LuaMeter* meter);

    [LibraryImport(Library, EntryPoint = "lua_close")]
    public static partial void Close(nint lua);

    [LibraryImport(Library, EntryPoint = "luaL_openlibs")]
    public static partial void OpenLibraries(nint lua);

    [LibraryImport(Library, EntryPoint = "lua_getallocf")]
    public static partial nint GetAllocator(nint lua, LuaMeter** meter);

    [LibraryImport(Library, EntryPoint = "lua_sethook")]
    public static partial void SetHook(nint lua, nint hook, int mask, int count);

    [LibraryImport(Library, EntryPoint = "luaL_loadbufferx", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Load(nint lua, ReadOnlySpan<byte> source, nint length, string name, string mode);

    [LibraryImport(Library, EntryPoint = "lua_pcallk")]
    public static partial int Call(
        nint lua, int arguments, int results, int handler = 0, nint context = 0, nint continuation = 0);

    [LibraryImport(Library, EntryPoint = "lua_checkstack")]
    public static partial int Reserve(nint lua, int slots);

    [LibraryImport(Library, EntryPoint = "lua_gettop")]
    public static partial int GetTop(nint lua);

    [LibraryImport(Library, EntryPoint = "lua_settop")]
    public static partial void SetTop(nint lua, int index);

    [LibraryImport(Library, EntryPoint = "lua_type")]
    public static partial LuaType TypeOf(nint lua, int index);

    [LibraryImport(Library, EntryPoint = "lua_toboolean")]
    public static partial int ToBoolean(nint lua, int index);

    [LibraryImport(Library, EntryPoint = "lua_tonumberx")]
    public static partial double ToNumber(nint lua, int index, nint isNumber = 0);

    [LibraryImport(Library, EntryPoint = "lua_tolstring")]
    public static partial byte* ToBytes(nint lua, int index, nint* length);

    [LibraryImport(Library, EntryPoint = "lua_pushnil")]
    public static partial void PushNil(nint lua);

    [LibraryImport(Library, EntryPoint = "lua_pushboolean")]
    public static partial void PushBoolean(nint lua, int value);

    [LibraryImport(Library, EntryPoint = "lua_pushnumber")]
    public static partial void PushNumber(nint lua, double value);

    [LibraryImport(Library, EntryPoint = "lua_pushinteger")]
    public static partial void PushInteger(nint lua, long value);

    [LibraryImport(Library, EntryPoint = "lua_pushlightuserdata")]
    public static partial void PushPointer(nint lua, nint value);

    [LibraryImport(Library, EntryPoint = "lua_pushvalue")]
    public static partial void PushCopy(nint lua, int index);

    [LibraryImport(Library, EntryPoint = "lua_pushlstring")]
    public static partial byte* PushBytes(nint lua, ReadOnlySpan<byte> bytes, nint length);

    [LibraryImport(Library, EntryPoint = "lua_pushcclosure")]
    public static partial void PushFunction(nint lua, delegate* unmanaged<nint, int> function, int upvalues);

    [LibraryImport(Library, EntryPoint = "lua_createtable")]
    public static partial void PushTable(nint lua, int items, int fields);

    [LibraryImport(Library, EntryPoint = "lua_rawget")]
    public static partial LuaType Get(nint lua, int table);

    [LibraryImport(Library, EntryPoint = "lua_rawgeti")]
    public static partial LuaType GetItem(nint lua, int table, long position);

    [LibraryImport(Library, EntryPoint = "lua_rawset")]
    public static partial void Set(nint lua, int table);

    [LibraryImport(Library, EntryPoint = "lua_rawseti")]
    public static partial void SetItem(nint lua, int table, long position);

    [LibraryImport(Library, EntryPoint = "lua_next")]
    public static partial int Next(nint lua, int table);
}

internal enum LuaType
{
    Nil = 0,
    Boolean = 1,
    Number = 3,
    String = 4,
    Table = 5,
}
