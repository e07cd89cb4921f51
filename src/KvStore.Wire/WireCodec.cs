using System.Buffers;
using System.Collections.Frozen;
using System.Globalization;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Wire.Formats;

namespace KvStore.Wire;

/// <summary>
/// The closed list of wire messages, and their encoding.
/// <para>A message's number is its manifest and is never reassigned, even after the message is retired. Fields keep their
/// positions and meanings. New fields are appended, so that an earlier release skips them and a later release tolerates their
/// absence.</para>
/// <para>Thread-safe: each thread encodes with its own writer.</para>
/// </summary>
internal static class WireCodec
{
    private static readonly MessageFormat[] All =
    [
        .. ClientConnectionFormats.All, .. AnnouncementFormats.All,
        .. ReplicaFormats.All, .. ClientFormats.All, .. CommandFormats.All, .. ListingFormats.All, .. StrongKeyFormats.All,
        .. NodeFormats.All, .. BatchFormats.All, .. CountFormats.All, .. ReportFormats.All, .. CellFormats.All,
        .. HealthFormats.All, .. LeaderFormats.All, .. LogFormats.All, .. FormationFormats.All,
        .. PubSubFormats.All, .. EntryFormats.All, .. ImageFormats.All, .. PauseFormats.All, .. LatchFormats.All,
        .. ChangeListFormats.All,
    ];

    private static readonly FrozenDictionary<Type, MessageFormat> ByType = All.ToFrozenDictionary(format => format.Type);
    private static readonly MessageFormat?[] ByNumber = Numbered();

    [ThreadStatic]
    private static WireWriter? _writer;

    /// <summary>Every type of message with its number.</summary>
    public static IEnumerable<(byte Number, Type Type)> Messages => All.Select(format => (format.Number, format.Type));

    /// <summary>The manifest of a message: its number in decimal.</summary>
    public static string ManifestOf(IWireMessage message) => FormatOf(message).Manifest;

    /// <summary>Encodes a message into a new array.</summary>
    public static byte[] Encode(IWireMessage message)
    {
        var writer = Rent();
        FormatOf(message).Write(writer, message);
        return Return(writer).ToArray();
    }

    /// <summary>Encodes a message into a buffer, and returns the number of bytes written.</summary>
    public static int Encode(IWireMessage message, IBufferWriter<byte> target)
    {
        var writer = Rent();
        FormatOf(message).Write(writer, message);
        var bytes = Return(writer);
        target.Write(bytes);
        return bytes.Length;
    }

    /// <summary>Encodes a message's number followed by its fields into a new array.</summary>
    public static byte[] EncodeNumbered(IWireMessage message) => EncodeTransient(message).ToArray();

    /// <summary>Like <see cref="EncodeNumbered"/>, but the bytes last only until this thread encodes again.</summary>
    public static ReadOnlySpan<byte> EncodeTransient(IWireMessage message)
    {
        var writer = Rent();
        WriteNumbered(writer, message);
        return Return(writer);
    }

    /// <exception cref="WireFormatException">The number is unknown, or the bytes are not a valid message.</exception>
    public static IWireMessage DecodeNumbered(ReadOnlyMemory<byte> bytes) =>
        bytes.IsEmpty ? throw WireReader.CutShort() : Decode(bytes.Span[0], bytes[1..]);

    /// <summary>Like <see cref="DecodeNumbered"/>, but the caller may reuse the bytes afterwards.</summary>
    public static IWireMessage DecodeTransient(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [var number, .. var fields]) throw WireReader.CutShort();
        return Decode(number, ByNumber[number] is { CopiesBytes: true } ? bytes[1..] : fields.ToArray());
    }

    /// <exception cref="WireFormatException">The manifest is unknown, or the bytes are not a valid message.</exception>
    public static IWireMessage Decode(string manifest, ReadOnlyMemory<byte> bytes) =>
        byte.TryParse(manifest, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? Decode(number, bytes)
            : throw Unknown($"number {manifest}");

    /// <exception cref="WireFormatException">The number is unknown, or the bytes are not a valid message.</exception>
    public static IWireMessage Decode(byte number, ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var message = (ByNumber[number] ?? throw Unknown($"number {number}")).Read(ref reader);
        reader.PassOverLaterFields();
        return message;
    }

    /// <summary>Writes a message inside another one: its number, then its fields.</summary>
    public static void WriteNumbered(WireWriter writer, IWireMessage message)
    {
        var format = FormatOf(message);
        writer.Byte(format.Number);
        format.Write(writer, message);
    }

    /// <summary>Reads the request inside a <see cref="LeaderProtocol.RoutedRequest"/>.</summary>
    /// <exception cref="WireFormatException">It is not a valid put, command or request on a strong key.</exception>
    public static ClientProtocol.ILeaderRequest ReadRoutable(ref WireReader reader) =>
        ByNumber[reader.Byte()] is { } format
            and (MessageFormat<ClientProtocol.Put> or MessageFormat<ClientProtocol.RunCommand>
                or MessageFormat<ClientProtocol.StrongKeyRequest>)
            ? (ClientProtocol.ILeaderRequest)format.Read(ref reader)
            : throw new WireFormatException("Only writes, commands and requests on strong keys are routed to a leader.");

    /// <summary>Reads a message inside <see cref="BatchProtocol.EntryReplies"/>.</summary>
    /// <exception cref="WireFormatException">It is not a valid reply to a read or a store.</exception>
    public static IWireMessage ReadReplicaReply(ref WireReader reader) =>
        ByNumber[reader.Byte()] is { } format
            and (MessageFormat<ReplicaProtocol.ReplicaRead> or MessageFormat<ReplicaProtocol.ReplicaRefused>
                or MessageFormat<ReplicaProtocol.ReplicaStored>)
            ? format.Read(ref reader)
            : throw new WireFormatException("Only the reply to a read or a store answers an entry.");

    /// <summary>
    /// Returns the id of a client request that cannot be decoded, so that the client can be sent an error. A request starts with
    /// its id in every release. Returns <c>RequestId.None</c> if there is no id.
    /// </summary>
    public static RequestId RequestOf(ReadOnlyMemory<byte> numbered)
    {
        try
        {
            var reader = new WireReader(numbered);
            reader.Byte();
            return reader.Request();
        }
        catch (WireFormatException)
        {
            return RequestId.None;
        }
    }

    /// <summary>Encodes a ring, in the form used in messages and in the ring's journal.</summary>
    public static byte[] EncodeRing(Ring ring)
    {
        var writer = Rent();
        writer.Ring(ring);
        return Return(writer).ToArray();
    }

    /// <summary>Encodes a ring without its accounts.</summary>
    public static byte[] EncodeClientRing(Ring ring)
    {
        var writer = Rent();
        writer.ClientRing(ring);
        return Return(writer).ToArray();
    }

    /// <summary>Encodes the accounts with their hashes, as a backup stores them.</summary>
    public static byte[] EncodeAccounts(AccountCatalogue accounts)
    {
        var writer = Rent();
        writer.Accounts(accounts);
        if (accounts.Limits != AnonymousLimits.None) writer.Limits(accounts.Limits);
        return Return(writer).ToArray();
    }

    /// <exception cref="WireFormatException">The bytes are not accounts.</exception>
    public static AccountCatalogue DecodeAccounts(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var accounts = reader.Accounts();
        if (reader.HasMore) accounts = accounts.With(reader.Limits());
        reader.PassOverLaterFields();
        return accounts;
    }

    /// <exception cref="WireFormatException">The bytes are not a ring.</exception>
    public static Ring DecodeRing(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var ring = reader.Ring();
        reader.PassOverLaterFields();
        return ring;
    }

    /// <summary>Encodes a vote on the ring of an epoch, in the form used in the ring's journal.</summary>
    public static byte[] EncodeVote(RingEpoch slot, AcceptorState<Ring> vote)
    {
        var writer = Rent();
        writer.Epoch(slot);
        writer.Ballot(vote.Promised);
        writer.Ballot(vote.Accepted);
        writer.Flag(vote.Value is not null);
        if (vote.Value is not null)
            writer.Ring(vote.Value);
        return Return(writer).ToArray();
    }

    /// <exception cref="WireFormatException">The bytes are not a vote.</exception>
    public static (RingEpoch Slot, AcceptorState<Ring> Vote) DecodeVote(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var slot = reader.Epoch();
        var vote = new AcceptorState<Ring>(reader.Ballot(), reader.Ballot(), reader.Flag() ? reader.Ring() : null);
        reader.PassOverLaterFields();
        return (slot, vote);
    }

    internal static MessageFormat FormatOf(IWireMessage message) =>
        ByType.TryGetValue(message.GetType(), out var format) ? format : throw Unknown(message.GetType().Name);

    /// <summary>Returns the thread's writer, or a new one if that is in use.</summary>
    private static WireWriter Rent()
    {
        var writer = _writer ?? new WireWriter();
        _writer = null;
        writer.Clear();
        return writer;
    }

    private static ReadOnlySpan<byte> Return(WireWriter writer)
    {
        if (writer.Capacity <= WireLimits.MaxKeptBuffer)
            _writer = writer;
        return writer.Written;
    }

    private static MessageFormat?[] Numbered()
    {
        var byNumber = new MessageFormat?[256];
        foreach (var format in All)
        {
            if (byNumber[format.Number] is not null)
                throw new InvalidOperationException($"Two messages have the number {format.Number}.");
            byNumber[format.Number] = format;
        }

        return byNumber;
    }

    private static WireFormatException Unknown(string what) =>
        new($"{what} is not a known message; the peer may run another version of KvStore");
}
