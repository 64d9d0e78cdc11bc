// How elements are shared out; in front of the kernels that sort and list.
//
// A workgroup takes a block of 4096 elements; each of its 128 threads takes 32 of them that follow each other, which keeps
// their order.

const THREADS: u32 = 128u;
const EACH: u32 = 32u;
const BLOCK: u32 = 4096u;

var<workgroup> partial: array<u32, THREADS>;

fn partials_before(thread: u32) -> u32 {
    var sum = 0u;
    for (var other = 0u; other < thread; other++) {
        sum += partial[other];
    }
    return sum;
}
