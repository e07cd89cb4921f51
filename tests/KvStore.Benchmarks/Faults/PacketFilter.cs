using System.Buffers.Binary;
using System.ComponentModel;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace KvStore.Benchmarks.Faults;

/// <summary>
/// Drops packets between nodes as they arrive at the loopback interface, so that the sender notices nothing. It uses a classic
/// BPF program, which needs neither netem nor a firewall. Invariant: it exists only in a network namespace that was unused.
/// </summary>
internal sealed partial class PacketFilter
{
    private const int LoadWord = 0x20, JumpIfEqual = 0x15, JumpIfGreater = 0x25, Return = 0x06;
    private const uint SourceAddress = 26, DestinationAddress = 30, RandomNumber = 0xFFFFF038;
    private const uint Pass = 0, Discard = 2;

    private readonly string[] _device = ["dev", "lo", "ingress"];

    private PacketFilter()
    {
    }

    /// <summary>Brings up the private loopback interface. Returns a filter, or the reason why there can be none.</summary>
    public static (PacketFilter? Filter, string? Problem) Open()
    {
        if (!Sandbox.IsIsolated || Programs.Execute("ip", "-o", "address").Output.Length > 0)
            return (null, "it needs iproute2, and the permission to create namespaces with unshare");
        Programs.Execute("ip", "link", "set", "lo", "up");
        try
        {
            var filter = new PacketFilter();
            filter.Drop([], 1);
            filter.Remove();
            return (filter, null);
        }
        catch (Exception cause) when (cause is IOException or Win32Exception)
        {
            return (null, $"it needs tc, and a kernel with sch_ingress and cls_bpf ({cause.Message.Trim()})");
        }
    }

    /// <summary>Drops a random share of the packets on the given routes.</summary>
    public void Drop(IReadOnlyList<(IPAddress From, IPAddress To)> routes, double share)
    {
        var program = new List<string>();
        foreach (var (index, (from, to)) in routes.Index())
        {
            Add(LoadWord, SourceAddress);
            Add(JumpIfEqual, NumberOf(from), skipIfFalse: 2);
            Add(LoadWord, DestinationAddress);
            Add(JumpIfEqual, NumberOf(to), skipIfTrue: 4 * (routes.Count - 1 - index) + 1);
        }
        Add(Return, Pass);
        Add(LoadWord, RandomNumber);
        Add(JumpIfGreater, (uint)(share * uint.MaxValue), skipIfTrue: 1);
        Add(Return, Discard);
        Add(Return, Pass);
        Programs.Execute("tc", ["qdisc", "add", .. _device]);
        Programs.Execute(
            "tc",
            [
                "filter", "add", .. _device, "protocol", "ip", "bpf", "da", "bytecode",
                $"{program.Count},{string.Join(',', program)}",
            ]);

        void Add(int code, uint operand, int skipIfTrue = 0, int skipIfFalse = 0) =>
            program.Add($"{code} {skipIfTrue} {skipIfFalse} {operand}");
    }

    /// <summary>Stops dropping, and returns the number of dropped packets.</summary>
    public int Remove()
    {
        var statistics = Programs.Execute("tc", ["-s", "qdisc", "show", .. _device]).Output;
        Programs.Execute("tc", ["qdisc", "del", .. _device]);
        return Dropped().Matches(statistics).Sum(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));
    }

    private static uint NumberOf(IPAddress address) => BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());

    [GeneratedRegex(@"dropped (\d+)")]
    private static partial Regex Dropped();
}
