using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Registers;

namespace KvStore.Core.Tests.Registers;

/// <summary>Hashes, lists, sets and sorted sets as the value of a register.</summary>
public sealed class TypedRegisterSpec
{
    private const long Wall = 1_000_000;

    private static readonly Members Fields = Members.Empty(ObjectType.Hash).With("b"u8.ToArray())
        .With("a"u8.ToArray(), "xy"u8.ToArray());
    private static readonly RegisterValue Hash = new(MembersCodec.Encode(Fields), 7, [])
    {
        Type = ObjectType.Hash,
        ExpiresAt = Wall + 1,
    };

    [Fact]
    public void The_encoding_of_members_matches_the_golden_bytes() =>
        Assert.Equal("020161027879016200", Convert.ToHexString(MembersCodec.Encode(Fields)));

    [Theory]
    [InlineData(ObjectType.Hash, "00")]
    [InlineData(ObjectType.Hash, "02016200016100")]
    [InlineData(ObjectType.Hash, "02016100016100")]
    [InlineData(ObjectType.Hash, "0101610000")]
    [InlineData(ObjectType.Hash, "FFFFFFFF07")]
    [InlineData(ObjectType.Set, "0101610178")]
    [InlineData(ObjectType.SortedSet, "0101610178")]
    [InlineData(ObjectType.Bytes, "01016100")]
    public void Members_that_are_empty_unordered_too_long_or_of_another_type_are_refused(ObjectType type, string bytes) =>
        Assert.False(MembersCodec.TryDecode(type, Convert.FromHexString(bytes), out _));

    [Fact]
    public void Members_are_read_as_they_were_written_and_refused_when_cut_short()
    {
        var random = new Random(21);
        for (var round = 0; round < 200; round++)
        {
            var members = Members.Empty(ObjectTypes.WithCells[round % ObjectTypes.WithCells.Count]);
            for (var left = random.Next(1, 200); left > 0; left--) members = WithOneMore(members, random);
            var bytes = MembersCodec.Encode(members);
            Assert.InRange(bytes.Length, 1, members.Bytes);
            Assert.True(MembersCodec.TryDecode(members.Type, bytes, out var read));
            Assert.Equal(Shown(members.From(0)), Shown(read.From(0)));
            Assert.Equal(Shown(members.ByScoreFrom(0)), Shown(read.ByScoreFrom(0)));
            Assert.Equal(members.Bytes, read.Bytes);
            Assert.False(MembersCodec.TryDecode(members.Type, bytes.AsMemory(0, random.Next(bytes.Length)), out _));
        }
    }

    [Fact]
    public void String_requests_on_an_object_report_its_type_and_change_nothing()
    {
        RegisterCommand[] commands =
        [
            new RegisterCommand.Get(), new RegisterCommand.Put(new byte[1]), new RegisterCommand.Delete(),
            new RegisterCommand.CompareAndSet(new RegisterExpectation.HasVersion(Hash.Version), new byte[1]),
            new RegisterCommand.CompareAndSet(new RegisterExpectation.HasData(Hash.Data!.Value), null),
        ];
        foreach (var command in commands)
        {
            var (batch, request) = (new RegisterBatch(Hash, Wall),
                new RegisterRequest(new RequestId(1, 1), command, TimeSpan.MaxValue));
            batch.Run(request, random: 0);
            Assert.Equal(
                RegisterResult.Done(new TypeMismatch(ObjectType.Hash, Hash.Version, Hash.ExpiresAt)), request.Result);
            Assert.Same(Hash, batch.End());
        }
    }

    [Theory]
    [InlineData(Wall, ObjectType.Hash)]
    [InlineData(Wall + 1, ObjectType.Bytes)]
    public void An_object_that_is_written_back_keeps_its_type_until_it_expires(long wall, ObjectType type)
    {
        var batch = new RegisterBatch(Hash, wall);
        batch.Touch();
        var after = batch.End();
        Assert.Equal(type, after.Type);
        Assert.Equal(type == ObjectType.Hash ? Hash.Data?.ToArray() : null, after.Data?.ToArray());
    }

    private static Members WithOneMore(Members members, Random random)
    {
        byte[] Bytes(int length) => random.GetItems("ab\0"u8, length);
        return members.Type switch
        {
            ObjectType.Hash => members.With(Bytes(random.Next(9)), Bytes(random.Next(200))),
            ObjectType.List =>
                members.Insert(random.NextInt64(members.Count + 1), Bytes(random.Next(9)), (ulong)random.NextInt64()),
            ObjectType.Set => members.With(Bytes(random.Next(9))),
            _ => members.With(Bytes(random.Next(9)), random.GetItems("ab"u8, Score.Size)),
        };
    }

    private static List<string> Shown(IEnumerable<Member> members) =>
        [.. members.Select(member => $"{Convert.ToHexString(member.Name.Span)}={Convert.ToHexString(member.Value.Span)}")];
}
