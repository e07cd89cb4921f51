using KvStore.Core.Calls;

namespace KvStore.Redis.Commands;

/// <summary>
/// Meters the work of a command, transaction or script on members and long strings, in the steps of
/// <see cref="Scripts.ScriptLimits.Steps"/>. The keys' partition is blocked while it runs. One owner; not thread-safe.
/// </summary>
internal sealed class WorkBudget
{
    public const int MaxSteps = 100_000_000;

    /// <summary>The cost of iterating over a member, looking one up, and writing or removing one.</summary>
    public const int Pass = 10, Search = 40, Write = 150;

    public static readonly Reply.Error OverBudget = new(
        "ERR", "that is too much work for one atomic operation; nothing was changed. Work on fewer members at a time.");

    private const int BytesPerStep = 16;

    /// <summary>The memory of a member that is read or written, beside its bytes.</summary>
    private const int ReadMemberBytes = 48, WrittenMemberBytes = 200;

    /// <summary>Memory is charged ahead in these steps. The first is free: a thread runs one command at a time.</summary>
    private const int MemoryStep = 1 << 20;

    private long _held, _read, _charged = MemoryStep;

    public long Steps { get; private set; }

    public long Limit { get; init; } = MaxSteps;

    /// <summary>Null for no limit.</summary>
    public IWorkMemory? Memory { get; init; }

    /// <summary>Whether the work was ended for lack of memory. The caller discards its result.</summary>
    public bool LacksMemory { get; private set; }

    public bool IsOver => Steps > Limit || LacksMemory;

    /// <exception cref="RefusedException">The budget is exceeded.</exception>
    public void Spend(long steps, long bytes = 0)
    {
        Steps += steps + bytes / BytesPerStep;
        if (IsOver) throw new RefusedException(OverBudget);
    }

    /// <summary>Charges bytes until the command ends. Returns false if it <see cref="LacksMemory"/>.</summary>
    public bool Hold(long bytes)
    {
        if ((_held += bytes) > _charged && !LacksMemory) LacksMemory = Memory?.TryHold(_charged = _held + MemoryStep) == false;
        return !LacksMemory;
    }

    /// <summary>Meters a member that is iterated over. Beyond what a batch may load, members are being read again.</summary>
    public void OnMemberRead(long bytes)
    {
        if ((_read += ReadMemberBytes + bytes) <= BatchLimits.MaxRead) Hold(ReadMemberBytes + bytes);
        Spend(Pass, bytes);
    }

    public void OnMemberWritten(long bytes)
    {
        Hold(WrittenMemberBytes + bytes);
        Spend(Write, bytes);
    }
}

/// <summary>The memory to which a running command is charged.</summary>
internal interface IWorkMemory
{
    /// <summary>Raises the command's charge to a total. Returns false if the command must end. It must not throw.</summary>
    bool TryHold(long total);
}
