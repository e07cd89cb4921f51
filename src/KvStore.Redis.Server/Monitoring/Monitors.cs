using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using KvStore.Core.Accounts;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server.Monitoring;

/// <summary>The connections that have sent MONITOR. Each is pushed a line for every command that starts. Thread-safe.</summary>
internal sealed class Monitors
{
    /// <summary>A line then stays below the limit on a connection's pushes, even if every byte is escaped.</summary>
    private const int MaxWords = 256, MaxWordBytes = 16 * 1024;

    private ImmutableArray<RespSession> _sessions = [];

    public bool IsEmpty => _sessions.IsEmpty;

    public void Add(RespSession session)
    {
        session.IsMonitor = true;
        ImmutableInterlocked.Update(ref _sessions, all => all.Add(session));
        var allowed = session.Login.Require(MayMonitor);
        session.AddCleanup(() =>
        {
            allowed.Dispose();
            ImmutableInterlocked.Update(ref _sessions, all => all.Remove(session));
            session.IsMonitor = false;
        });
    }

    /// <summary>Reports a command. The commands of a transaction are reported before its EXEC.</summary>
    public void OnCommand(RespSession session, RespCommand command, RespTransaction? transaction)
    {
        foreach (var (_, queued) in transaction?.Commands ?? []) OnCommand(session, queued, transaction: null);
        if (IsAdministrative(command)) return;
        var now = session.Runtime.UnixMicroseconds;
        var line = new StringBuilder().Append(
            CultureInfo.InvariantCulture, $"+{now / 1_000_000}.{now % 1_000_000:D6} [{session.Database} {session.Peer}]");
        foreach (var word in LoggedCommand.Words(command, MaxWords, MaxWordBytes)) Quote(line, word);
        var push = new EncodedPush(new RespReply.Encoded(Encoding.Latin1.GetBytes(line.Append("\r\n").ToString())));
        foreach (var monitor in _sessions.Where(monitor => MayMonitor(monitor.Rights))) monitor.Push(push);
    }

    private static bool MayMonitor(Rights rights) => rights.Allows(Access.Of(Role.Admin).As("MONITOR"));

    /// <summary>Redis does not report these.</summary>
    private static bool IsAdministrative(RespCommand command) => command.Name is "MONITOR" or "CONFIG" or "SLOWLOG" or "LATENCY"
        || (command.Name == "ACL" && RespArguments.Keyword(command.Arguments[0]) is not ("WHOAMI" or "GENPASS" or "CAT"))
        || (command.Name == "CLIENT" && RespArguments.Keyword(command.Arguments[0]) is "LIST" or "KILL" or "UNBLOCK");

    private static void Quote(StringBuilder line, byte[] word)
    {
        line.Append(" \"");
        foreach (var character in word.Select(next => (char)next))
        {
            var escape = "\\\"\n\r\t\a\b".IndexOf(character, StringComparison.Ordinal);
            if (escape >= 0) line.Append('\\').Append("\\\"nrtab"[escape]);
            else if (character is >= ' ' and <= '~') line.Append(character);
            else line.Append(CultureInfo.InvariantCulture, $"\\x{(int)character:x2}");
        }
        line.Append('"');
    }
}
